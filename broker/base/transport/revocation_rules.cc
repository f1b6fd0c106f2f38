#include "broker/base/transport/revocation_rules.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <optional>

namespace coney {

namespace {

// What a list says about a certificate. If it has several entries, the gravest one counts.
enum class ListVerdict { kAbsent, kRemoved, kHeld, kRevoked };

ListVerdict verdict_of_entry(const X509_REVOKED* entry) {
  const std::unique_ptr<ASN1_ENUMERATED, decltype(&ASN1_ENUMERATED_free)> reason(
      static_cast<ASN1_ENUMERATED*>(
          X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)),
      ASN1_ENUMERATED_free);
  const long code = reason ? ASN1_ENUMERATED_get(reason.get()) : CRL_REASON_UNSPECIFIED;
  if (code == CRL_REASON_REMOVE_FROM_CRL) return ListVerdict::kRemoved;
  return code == CRL_REASON_CERTIFICATE_HOLD ? ListVerdict::kHeld : ListVerdict::kRevoked;
}

ListVerdict verdict_of_list(const RevocationList& list, X509* certificate) {
  X509_REVOKED* found = nullptr;
  if (X509_CRL_get0_by_cert(list.native(), &found, certificate) == 0) return ListVerdict::kAbsent;
  ListVerdict verdict = verdict_of_entry(found);
  // The entries are sorted by serial number, and the search returns the first match.
  STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.native());
  for (int n = sk_X509_REVOKED_find(entries, found);
       const X509_REVOKED* const entry = sk_X509_REVOKED_value(entries, n); ++n) {
    if (ASN1_INTEGER_cmp(X509_REVOKED_get0_serialNumber(entry),
                         X509_REVOKED_get0_serialNumber(found)) != 0)
      break;
    verdict = std::max(verdict, verdict_of_entry(entry));
  }
  return verdict;
}

bool has_unknown_critical(const STACK_OF(X509_EXTENSION) * extensions) {
  for (int n = 0; n < sk_X509_EXTENSION_num(extensions); ++n) {
    X509_EXTENSION* const extension = sk_X509_EXTENSION_value(extensions, n);
    const int kind = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
    if (X509_EXTENSION_get_critical(extension) && kind != NID_issuing_distribution_point &&
        kind != NID_delta_crl && kind != NID_authority_key_identifier)
      return true;
  }
  return false;
}

bool is_understood(const RevocationList& list) {
  const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.native());
  for (int n = 0; n < sk_X509_REVOKED_num(entries); ++n) {
    if (has_unknown_critical(X509_REVOKED_get0_extensions(sk_X509_REVOKED_value(entries, n))))
      return false;
  }
  return !has_unknown_critical(X509_CRL_get0_extensions(list.native()));
}

const ASN1_OCTET_STRING* find_list_extension(const RevocationList& list, int kind) {
  const int at = X509_CRL_get_ext_by_NID(list.native(), kind, -1);
  return at < 0 ? nullptr : X509_EXTENSION_get_data(X509_CRL_get_ext(list.native(), at));
}

// Whether `list` lacks this extension, which narrows a list, or `other` has the same one.
bool is_no_narrower(const RevocationList& list, const RevocationList& other, int kind) {
  const ASN1_OCTET_STRING* const own = find_list_extension(list, kind);
  const ASN1_OCTET_STRING* const others = find_list_extension(other, kind);
  return !own || (others && ASN1_OCTET_STRING_cmp(own, others) == 0);
}

// An authority may divide its certificates among several lists.
bool covers_partition_of(const RevocationList& list, const RevocationList& other) {
  return is_no_narrower(list, other, NID_issuing_distribution_point);
}

bool covers_all_leaves(const RevocationList& list) {
  const std::unique_ptr<ISSUING_DIST_POINT, decltype(&ISSUING_DIST_POINT_free)> part(
      static_cast<ISSUING_DIST_POINT*>(
          X509_CRL_get_ext_d2i(list.native(), NID_issuing_distribution_point, nullptr, nullptr)),
      ISSUING_DIST_POINT_free);
  return part && !part->distpoint && !part->onlysomereasons && part->onlyCA <= 0 &&
         part->onlyattr <= 0;
}

int compare_list_dates(const RevocationList& list, const RevocationList& other) {
  return ASN1_TIME_compare(X509_CRL_get0_lastUpdate(list.native()),
                           X509_CRL_get0_lastUpdate(other.native()));
}

// Returns nothing unless both lists have a number.
std::optional<int> compare_list_numbers(const RevocationList& list, const RevocationList& other) {
  const auto number_of = [](const RevocationList& each) {
    return std::unique_ptr<ASN1_INTEGER, decltype(&ASN1_INTEGER_free)>(
        static_cast<ASN1_INTEGER*>(
            X509_CRL_get_ext_d2i(each.native(), NID_crl_number, nullptr, nullptr)),
        ASN1_INTEGER_free);
  };
  const auto number = number_of(list), others = number_of(other);
  if (!number || !others) return std::nullopt;
  return ASN1_INTEGER_cmp(number.get(), others.get());
}

// The numbers alone are not enough, because each partition has its own and a counter may be reset.
bool is_later_list(const RevocationList& list, const RevocationList& other) {
  const int by_date = compare_list_dates(list, other);
  return by_date >= 0 && compare_list_numbers(list, other).value_or(by_date) > 0;
}

bool have_same_signer(const RevocationList& list, const RevocationList& other,
                      const IssuerCertificates& issuers) {
  return std::ranges::any_of(issuers, [&](const auto& issuer) {
    return list.is_signed_by(issuer.get()) && other.is_signed_by(issuer.get());
  });
}

bool releases_hold(const RevocationList& list, const RevocationList& holding, X509* certificate) {
  if (!is_later_list(list, holding) || list.is_postdated()) return false;
  const ListVerdict verdict = verdict_of_list(list, certificate);
  if (verdict != ListVerdict::kRemoved && (verdict != ListVerdict::kAbsent || list.is_delta()))
    return false;
  const bool is_leaf = (X509_get_extension_flags(certificate) & EXFLAG_CA) == 0;
  return covers_partition_of(list, holding) || (is_leaf && covers_all_leaves(list));
}

}  // namespace

RevocationList::RevocationList(X509_CRL* list) : list_(list) {
  // OpenSSL would sort at the first search, while another thread may be reading the entries.
  sk_X509_REVOKED_sort(X509_CRL_get_REVOKED(list_));
}

RevocationList::~RevocationList() {
  EVP_PKEY_free(signer_);
  X509_CRL_free(list_);
}

bool RevocationList::is_delta() const {
  return X509_CRL_get_ext_by_NID(list_, NID_delta_crl, -1) >= 0;
}

bool RevocationList::is_postdated() const {
  return X509_cmp_current_time(X509_CRL_get0_lastUpdate(list_)) >= 0;
}

bool RevocationList::has_expired() const {
  const ASN1_TIME* const end = X509_CRL_get0_nextUpdate(list_);
  return end && X509_cmp_current_time(end) <= 0;
}

bool RevocationList::has_issuer(const X509_NAME* name) const {
  return X509_NAME_cmp(X509_CRL_get_issuer(list_), name) == 0;
}

bool RevocationList::is_signed_by(const X509* authority) const {
  EVP_PKEY* const key = X509_get0_pubkey(authority);
  if (!key || !has_issuer(X509_get_subject_name(authority))) return false;
  EVP_PKEY* known = signer_;
  if (known && (known == key || EVP_PKEY_eq(known, key) == 1)) return true;
  if (X509_CRL_verify(list_, key) != 1) return false;
  if (!known && signer_.compare_exchange_strong(known, key)) EVP_PKEY_up_ref(key);
  return true;
}

bool is_signed_by_any(const RevocationList& list, const IssuerCertificates& issuers) {
  return std::ranges::any_of(issuers,
                             [&](const auto& issuer) { return list.is_signed_by(issuer.get()); });
}

bool is_as_recent(const RevocationList& list, const RevocationList& earlier) {
  if (list.is_delta() && !earlier.is_delta()) return false;
  const int by_date = compare_list_dates(list, earlier);
  return by_date > 0 || (by_date == 0 && compare_list_numbers(list, earlier).value_or(0) >= 0);
}

bool supersedes(const RevocationList& list, const RevocationList& earlier,
                const IssuerCertificates& issuers) {
  return is_as_recent(list, earlier) &&
         (!list.is_postdated() || compare_list_dates(list, earlier) == 0) &&
         is_no_narrower(list, earlier, NID_delta_crl) && covers_partition_of(list, earlier) &&
         have_same_signer(list, earlier, issuers);
}

bool is_revoked(X509* certificate, const IssuerCertificates& issuers,
                const RevocationLists& lists) {
  const X509_NAME* const name = X509_get_issuer_name(certificate);
  return std::ranges::any_of(lists, [&](const auto& list) {
    if (!list->has_issuer(name)) return false;
    const ListVerdict verdict = verdict_of_list(*list, certificate);
    if (verdict < ListVerdict::kHeld) return false;
    if (issuers.empty()) return true;
    const auto releases = [&](const auto& other) {
      return other->has_issuer(name) && releases_hold(*other, *list, certificate) &&
             have_same_signer(*other, *list, issuers) && is_understood(*other);
    };
    return is_signed_by_any(*list, issuers) &&
           (verdict == ListVerdict::kRevoked || std::ranges::none_of(lists, releases));
  });
}

}  // namespace coney
