#include "broker/base/transport/peer_verifier.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <set>

#include "broker/base/transport/der_files.h"
#include "broker/base/transport/openssl_error.h"
#include "broker/base/transport/revocation_lists.h"

namespace coney {

namespace {

using Fingerprint = std::array<unsigned char, SHA256_DIGEST_LENGTH>;
using Verification = std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)>;

using Authorities = std::shared_ptr<X509_STORE>;

// OpenSSL runs each verification only once. Returns null without memory.
Verification another_verification(X509_STORE_CTX* like, unsigned long flags,
                                  X509_STORE* authorities = nullptr) {
  Verification made(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  if (!made ||
      X509_STORE_CTX_init(made.get(), authorities ? authorities : X509_STORE_CTX_get0_store(like),
                          X509_STORE_CTX_get0_cert(like),
                          X509_STORE_CTX_get0_untrusted(like)) != 1 ||
      X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(made.get()),
                             X509_STORE_CTX_get0_param(like)) != 1)
    return {nullptr, X509_STORE_CTX_free};
  X509_STORE_CTX_set_flags(made.get(), flags);
  return made;
}

int outcome_of(X509_STORE_CTX* verification) {
  if (X509_verify_cert(verification) == 1) return X509_V_OK;
  const int error = X509_STORE_CTX_get_error(verification);
  return error == X509_V_OK ? X509_V_ERR_UNSPECIFIED : error;
}

// This is for a chain that is valid apart from its lists. A root needs no list, and is_revoked()
// has the last word on the entries, because OpenSSL misses a delta's release of a hold.
int excuse_root_and_entries(int is_valid, X509_STORE_CTX* verification) {
  return is_valid || X509_STORE_CTX_get_error(verification) == X509_V_ERR_CERT_REVOKED ||
         X509_STORE_CTX_get_error_depth(verification) + 1 ==
             sk_X509_num(X509_STORE_CTX_get0_chain(verification));
}

// Looks in the verified chain above the certificate at `depth`, and among the context's
// authorities. The top of the chain is its own issuer.
IssuerCertificates issuers_in(X509_STORE_CTX* passed, int depth) {
  STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(passed);
  const int top = sk_X509_num(chain) - 1, first = std::min(depth + 1, top);
  const X509_NAME* const name = X509_get_subject_name(sk_X509_value(chain, first));
  IssuerCertificates issuers;
  for (int n = first; n <= top; ++n) {
    X509* const each = sk_X509_value(chain, n);
    if (X509_NAME_cmp(X509_get_subject_name(each), name) != 0) continue;
    X509_up_ref(each);
    issuers.emplace_back(each, X509_free);
  }
  STACK_OF(X509)* const trusted = X509_STORE_CTX_get1_certs(passed, name);
  for (int n = 0; n < sk_X509_num(trusted); ++n)
    issuers.emplace_back(sk_X509_value(trusted, n), X509_free);
  sk_X509_free(trusted);
  return issuers;
}

// An authority may change its key and keep its name. OpenSSL would try only the newest list, even
// if the chain does not have its key.
void drop_lists_of_namesakes(const X509_NAME* name, STACK_OF(X509) * chain,
                             RevocationLists& lists) {
  const auto has_name = [name](const auto& list) { return list->has_issuer(name); };
  if (std::ranges::count_if(lists, has_name) < 2) return;
  std::erase_if(lists, [&](const auto& list) {
    for (int n = 0; n < sk_X509_num(chain); ++n) {
      if (list->is_signed_by(sk_X509_value(chain, n))) return false;
    }
    return has_name(list);
  });
}

// The methods return OpenSSL's X509_V_* codes.
struct PeerVerifier {
  PeerRules rules;
  Authorities authorities;
  RevocationLists lists{};
  std::set<Fingerprint> trusted{};

  int verify(X509_STORE_CTX* verification) const {
    // A socket from before a reload has an earlier context, whose authorities may lack their lists.
    if (X509_STORE_CTX_get0_store(verification) != authorities.get()) {
      const Verification again = another_verification(verification, 0, authorities.get());
      return again ? verify_chain(again.get()) : X509_V_ERR_OUT_OF_MEM;
    }
    return verify_chain(verification);
  }

  int verify_chain(X509_STORE_CTX* verification) const {
    const int error = outcome_of(verification);
    if (error != X509_V_OK) return verify_by_trust_store(verification, error);
    return rules.revocation == PeerRules::Revocation::kNone ? error
                                                            : check_revocation(verification);
  }

  bool is_listed(const X509* certificate) const {
    Fingerprint fingerprint{};
    return X509_digest(certificate, EVP_sha256(), fingerprint.data(), nullptr) == 1 &&
           trusted.contains(fingerprint);
  }

  // As in RabbitMQ, any certificate of the chain that the client has sent may be in the store.
  int verify_by_trust_store(X509_STORE_CTX* failed, int error) const {
    const Verification again = another_verification(failed, X509_V_FLAG_PARTIAL_CHAIN);
    STACK_OF(X509)* const sent = X509_STORE_CTX_get0_untrusted(failed);
    STACK_OF(X509)* const anchors = sk_X509_new_null();
    for (int n = 0; anchors && n < sk_X509_num(sent); ++n) {
      X509* const certificate = sk_X509_value(sent, n);
      if (is_listed(certificate)) sk_X509_push(anchors, certificate);
    }
    if (again && sk_X509_num(anchors) > 0) {
      X509_STORE_CTX_set0_trusted_stack(again.get(), anchors);
      error = outcome_of(again.get());
      if (error == X509_V_OK && rules.revocation != PeerRules::Revocation::kNone)
        error = check_listed(again.get(), anchors);
    }
    sk_X509_free(anchors);
    return error;
  }

  // The issuer of a listed certificate is unknown, so only local lists can revoke it.
  int check_listed(X509_STORE_CTX* passed, STACK_OF(X509) * anchors) const {
    if (X509* const own = X509_STORE_CTX_get0_cert(passed); is_listed(own))
      return is_revoked(own, {}, lists) ? X509_V_ERR_CERT_REVOKED : X509_V_OK;
    STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(passed);
    if (rules.revocation != PeerRules::Revocation::kPeer &&
        is_revoked(sk_X509_value(chain, sk_X509_num(chain) - 1), {}, lists))
      return X509_V_ERR_CERT_REVOKED;
    return check_revocation(passed, anchors);
  }

  // The client's own certificate is checked even if it is the root.
  std::vector<IssuedCertificate> checked_in(X509_STORE_CTX* passed) const {
    STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(passed);
    const int count =
        rules.revocation == PeerRules::Revocation::kPeer ? 1 : std::max(1, sk_X509_num(chain) - 1);
    std::vector<IssuedCertificate> checked;
    checked.reserve(static_cast<std::size_t>(count));
    for (int n = 0; n < count; ++n)
      checked.push_back({sk_X509_value(chain, n), issuers_in(passed, n)});
    return checked;
  }

  int check_revocation(X509_STORE_CTX* passed, STACK_OF(X509) * anchors = nullptr) const {
    const std::vector<IssuedCertificate> checked = checked_in(passed);
    RevocationLists all;
    if (rules.crl_download_timeout)
      all = download_revocation_lists(checked, *rules.crl_download_timeout);
    all.insert(all.begin(), lists.begin(), lists.end());
    for (const auto& [certificate, issuers] : checked) {
      if (is_revoked(certificate, issuers, all)) return X509_V_ERR_CERT_REVOKED;
    }
    if (rules.revocation == PeerRules::Revocation::kBestEffort) return X509_V_OK;
    // OpenSSL would take a delta for a complete list.
    std::erase_if(all, [](const auto& list) { return list->is_delta(); });
    for (const IssuedCertificate& each : checked) {
      drop_lists_of_namesakes(X509_get_issuer_name(each.certificate),
                              X509_STORE_CTX_get0_chain(passed), all);
    }
    return check_lists(passed, anchors, all);
  }

  // OpenSSL checks that each issuer has a valid list.
  int check_lists(X509_STORE_CTX* passed, STACK_OF(X509) * anchors,
                  const RevocationLists& all) const {
    using enum PeerRules::Revocation;
    const Verification again = another_verification(
        passed,
        X509_V_FLAG_CRL_CHECK | (rules.revocation == kPeer ? 0 : X509_V_FLAG_CRL_CHECK_ALL));
    if (!again) return X509_V_ERR_OUT_OF_MEM;
    STACK_OF(X509_CRL)* const stack =
        sk_X509_CRL_new_reserve(nullptr, static_cast<int>(all.size()));
    if (!stack) return X509_V_ERR_OUT_OF_MEM;
    if (anchors) X509_STORE_CTX_set0_trusted_stack(again.get(), anchors);
    for (const auto& list : all) sk_X509_CRL_push(stack, list->native());
    X509_STORE_CTX_set0_crls(again.get(), stack);
    X509_STORE_CTX_set_verify_cb(again.get(), excuse_root_and_entries);
    const int error = outcome_of(again.get());
    sk_X509_CRL_free(stack);
    return error;
  }
};

bool is_authority_der(const std::string& der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      d2i_X509(nullptr, &bytes, std::ssize(der)), X509_free);
  const bool is_authority = certificate && X509_check_ca(certificate.get()) != 0;
  ERR_clear_error();
  return is_authority;
}

// A damaged file is only a warning. An error would keep the certificates that have been removed.
std::set<Fingerprint> read_trusted_files(const std::vector<std::string>& files,
                                         std::vector<std::string>& warnings) {
  std::set<Fingerprint> trusted;
  for (const std::string& file : files) {
    const auto objects = read_der_objects(file, PEM_STRING_X509);
    if (!objects || objects->empty()) {
      warnings.push_back("the trust store leaves out " +
                         (objects ? file + ": it has no certificate" : objects.error().reason));
      continue;
    }
    // Further certificates are its authorities, whose other clients are not meant.
    if (!std::all_of(objects->begin() + 1, objects->end(), is_authority_der))
      warnings.push_back("the trust store uses only the first certificate of " + file);
    const std::string& der = objects->front();
    Fingerprint fingerprint{};
    SHA256(reinterpret_cast<const unsigned char*>(der.data()), der.size(), fingerprint.data());
    trusted.insert(fingerprint);
  }
  return trusted;
}

// Only a directory that the process has never read is an error.
SetupResult<std::set<Fingerprint>> read_trust_store(const std::string& directory,
                                                    std::vector<std::string>& warnings) {
  if (directory.empty()) return std::set<Fingerprint>();
  static std::mutex mutex;
  static std::map<std::string, std::set<Fingerprint>> last_read;  // By directory.
  const std::lock_guard lock(mutex);
  const auto files = files_in(directory);
  if (files) return last_read[directory] = read_trusted_files(*files, warnings);
  if (!last_read.contains(directory)) return files.error();
  warnings.push_back(files.error().reason + "; its earlier content remains in use");
  return last_read[directory];
}

// OpenSSL has loaded these lists from the file of the authorities. The context gets a store without
// them, so that the same rules apply to all lists, and a connection does not keep them in memory.
SetupResult<RevocationLists> take_over_lists(SSL_CTX* context) {
  std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(), X509_STORE_free);
  if (!store) return SetupError{take_openssl_error()};
  RevocationLists lists;
  const STACK_OF(X509_OBJECT)* const objects =
      X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int n = 0; n < sk_X509_OBJECT_num(objects); ++n) {
    const X509_OBJECT* const object = sk_X509_OBJECT_value(objects, n);
    if (X509_CRL* const list = X509_OBJECT_get0_X509_CRL(object)) {
      X509_CRL_up_ref(list);
      lists.push_back(std::make_shared<const RevocationList>(list));
    } else if (X509_STORE_add_cert(store.get(), X509_OBJECT_get0_X509(object)) != 1) {
      return SetupError{take_openssl_error()};
    }
  }
  SSL_CTX_set_cert_store(context, store.release());
  return lists;
}

// The successive contexts of a listener share one of these. A verification keeps the PeerVerifier
// with which it has begun.
class ReloadableVerifier {
 public:
  ReloadableVerifier(PeerRules rules, Authorities authorities, RevocationLists of_authorities)
      : rules_(std::move(rules)),
        authorities_(std::move(authorities)),
        of_authorities_(std::move(of_authorities)) {}

  void replace_content_with(const ReloadableVerifier& other) {
    authorities_ = other.authorities_;
    of_authorities_ = other.of_authorities_;
    of_changed_authorities_ = other.of_changed_authorities_;
    use(other.current());
  }

  // The authorities stay until a reload succeeds, and so must the lists that were read with them.
  void keep_lists() { of_authorities_ = current()->lists; }

  // Adds the lists that the file of the authorities has now. Without any, the last ones stay.
  void read_authorities_again(const std::string& file) {
    if (auto lists = read_list_file(file)) of_changed_authorities_ = std::move(*lists);
  }

  // Returns the warnings.
  SetupResult<std::vector<std::string>> load() {
    RevocationLists lists = of_changed_authorities_;
    std::vector<std::string> warnings;
    auto trusted = read_trust_store(rules_.trust_directory, warnings);
    if (!trusted) return trusted.error();
    const auto found = read_revocation_lists(rules_.crl_directories, warnings);
    if (!found) return found.error();
    lists.insert(lists.end(), found->begin(), found->end());
    const RevocationLists removed = lists_without_successor(lists);
    lists.insert(lists.end(), removed.begin(), removed.end());
    lists.insert(lists.end(), of_authorities_.begin(), of_authorities_.end());
    use(std::make_shared<const PeerVerifier>(
        PeerVerifier{rules_, authorities_, std::move(lists), std::move(*trusted)}));
    return warnings;
  }

  std::shared_ptr<const PeerVerifier> current() const {
    const std::lock_guard lock(mutex_);
    return current_;
  }

 private:
  // Only a failed reload has earlier lists. It keeps the last ones of an issuer that has none left.
  RevocationLists lists_without_successor(const RevocationLists& found) const {
    const auto previous = current();
    RevocationLists lists = previous ? previous->lists : RevocationLists();
    std::erase_if(lists, [&](const auto& list) {
      const X509_NAME* const issuer = X509_CRL_get_issuer(list->native());
      return std::ranges::count(of_authorities_, list) != 0 ||
             std::ranges::any_of(found, [&](const auto& each) { return each->has_issuer(issuer); });
    });
    return lists;
  }

  // The previous lists are freed outside the lock.
  void use(std::shared_ptr<const PeerVerifier> next) {
    const std::lock_guard lock(mutex_);
    current_.swap(next);
  }

  const PeerRules rules_;
  // Only the reloading thread uses these three.
  Authorities authorities_;
  RevocationLists of_authorities_, of_changed_authorities_;
  mutable std::mutex mutex_;
  std::shared_ptr<const PeerVerifier> current_;  // Is guarded by mutex_.
};

using SharedVerifier = std::shared_ptr<ReloadableVerifier>;

int verify_peer(X509_STORE_CTX* verification, void* verifier) {
  ERR_set_mark();
  const int error = (*static_cast<SharedVerifier*>(verifier))->current()->verify(verification);
  ERR_pop_to_mark();
  X509_STORE_CTX_set_error(verification, error);
  return error == X509_V_OK;
}

void free_verifier(void*, void* verifier, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<SharedVerifier*>(verifier);
}

int verifier_slot() {
  static const int kSlot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_verifier);
  return kSlot;
}

// Returns null if the context has no rules.
SharedVerifier* verifier_of(const SSL_CTX* context) {
  return static_cast<SharedVerifier*>(SSL_CTX_get_ex_data(context, verifier_slot()));
}

}  // namespace

SetupResult<std::vector<std::string>> use_peer_rules(SSL_CTX* context, const PeerRules& rules) {
  if (rules == PeerRules()) return std::vector<std::string>();
  auto lists = take_over_lists(context);
  if (!lists) return lists.error();
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  X509_STORE_up_ref(store);
  auto verifier = std::make_unique<SharedVerifier>(std::make_shared<ReloadableVerifier>(
      rules, Authorities(store, X509_STORE_free), std::move(*lists)));
  auto warnings = (*verifier)->load();
  if (!warnings) return warnings;
  (*verifier)->keep_lists();
  if (SSL_CTX_set_ex_data(context, verifier_slot(), verifier.get()) != 1)
    return SetupError{take_openssl_error()};
  SSL_CTX_set_cert_verify_callback(context, verify_peer, verifier.release());
  if (!rules.trust_directory.empty()) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // Java shows no certificate whose issuer is missing from this list.
    SSL_CTX_set_client_CA_list(context, nullptr);
  }
  return warnings;
}

std::vector<std::string> reload_peer_rules(SSL_CTX* context, const std::string& authority_file) {
  const SharedVerifier* const verifier = verifier_of(context);
  if (!verifier) return {};
  (*verifier)->read_authorities_again(authority_file);
  const auto warnings = (*verifier)->load();
  return warnings ? *warnings : std::vector{warnings.error().reason};
}

void share_peer_rules(SSL_CTX* earlier, SSL_CTX* next) {
  const SharedVerifier* const shared = verifier_of(earlier);
  if (!shared) return;
  SharedVerifier& loaded = *verifier_of(next);
  (*shared)->replace_content_with(*loaded);
  loaded = *shared;
}

}  // namespace coney
