#include "broker/base/transport/peer_verifier.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <set>

#include "broker/base/transport/der_files.h"
#include "broker/base/transport/openssl_error.h"
#include "broker/base/transport/revocation_lists.h"

namespace coney {

namespace {

using Fingerprint = std::array<unsigned char, SHA256_DIGEST_LENGTH>;
using Verification = std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)>;

// OpenSSL runs each verification only once. Returns null without memory.
Verification another_verification(X509_STORE_CTX* like, unsigned long flags) {
  Verification made(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  if (!made ||
      X509_STORE_CTX_init(made.get(), X509_STORE_CTX_get0_store(like),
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

// is_revoked() has the last word on its lists, because OpenSSL misses a delta's release of a hold.
// OpenSSL also finds lists in the file of the authorities.
bool is_released_hold(X509_STORE_CTX* verification) {
  const auto* lists =
      static_cast<const std::vector<RevocationList>*>(X509_STORE_CTX_get_app_data(verification));
  const X509_CRL* const current = X509_STORE_CTX_get0_current_crl(verification);
  return X509_STORE_CTX_get_error(verification) == X509_V_ERR_CERT_REVOKED &&
         std::ranges::any_of(*lists, [current](const auto& list) { return list.get() == current; });
}

// These two are for a chain that is valid apart from revocation.
int excuse_root(int is_valid, X509_STORE_CTX* verification) {
  return is_valid || is_released_hold(verification) ||
         X509_STORE_CTX_get_error_depth(verification) + 1 ==
             sk_X509_num(X509_STORE_CTX_get0_chain(verification));
}
int excuse_lists(int is_valid, X509_STORE_CTX* verification) {
  return is_valid || is_released_hold(verification) ||
         X509_STORE_CTX_get_error(verification) != X509_V_ERR_CERT_REVOKED;
}

// An authority may change its key and keep its name. OpenSSL would try only the newest list.
void drop_lists_of_namesakes(const X509* issuer, std::vector<RevocationList>& lists) {
  const auto has_name = [issuer](const RevocationList& list) {
    return X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_subject_name(issuer)) == 0;
  };
  if (!issuer || std::ranges::count_if(lists, has_name) < 2) return;
  std::erase_if(lists, [&](const RevocationList& list) {
    return has_name(list) && X509_CRL_verify(list.get(), X509_get0_pubkey(issuer)) != 1;
  });
}

// The methods return OpenSSL's X509_V_* codes.
struct PeerVerifier {
  PeerRules rules;
  std::vector<RevocationList> lists{};
  std::set<Fingerprint> trusted{};

  int verify(X509_STORE_CTX* verification) const {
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
      return is_revoked(own, nullptr, lists) ? X509_V_ERR_CERT_REVOKED : X509_V_OK;
    STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(passed);
    if (rules.revocation != PeerRules::Revocation::kPeer &&
        is_revoked(sk_X509_value(chain, sk_X509_num(chain) - 1), nullptr, lists))
      return X509_V_ERR_CERT_REVOKED;
    return check_revocation(passed, anchors);
  }

  int checked_in(STACK_OF(X509) * chain) const {
    return rules.revocation == PeerRules::Revocation::kPeer ? 1 : sk_X509_num(chain) - 1;
  }

  std::vector<RevocationList> lists_for(STACK_OF(X509) * chain) const {
    std::vector<RevocationList> all = lists;
    for (int n = 0; rules.crl_download_timeout && n < checked_in(chain); ++n) {
      for (RevocationList& list :
           download_revocation_lists(sk_X509_value(chain, n), *rules.crl_download_timeout))
        all.push_back(std::move(list));
    }
    return all;
  }

  int check_revocation(X509_STORE_CTX* passed, STACK_OF(X509) * anchors = nullptr) const {
    using enum PeerRules::Revocation;
    const Verification again = another_verification(
        passed,
        X509_V_FLAG_CRL_CHECK | (rules.revocation == kPeer ? 0 : X509_V_FLAG_CRL_CHECK_ALL));
    STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(passed);
    std::vector<RevocationList> all = lists_for(chain);
    for (int n = 0; n < checked_in(chain); ++n) {
      if (is_revoked(sk_X509_value(chain, n), sk_X509_value(chain, n + 1), all))
        return X509_V_ERR_CERT_REVOKED;
    }
    // OpenSSL checks that each issuer has a valid list. It would take a delta for a complete list.
    std::erase_if(all, is_delta_list);
    for (int n = 0; n < checked_in(chain); ++n)
      drop_lists_of_namesakes(sk_X509_value(chain, n + 1), all);
    if (!again || X509_STORE_CTX_set_app_data(again.get(), &all) != 1) return X509_V_ERR_OUT_OF_MEM;
    STACK_OF(X509_CRL)* const stack =
        sk_X509_CRL_new_reserve(nullptr, static_cast<int>(all.size()));
    if (!stack) return X509_V_ERR_OUT_OF_MEM;
    if (anchors) X509_STORE_CTX_set0_trusted_stack(again.get(), anchors);
    for (const RevocationList& list : all) sk_X509_CRL_push(stack, list.get());
    X509_STORE_CTX_set0_crls(again.get(), stack);
    X509_STORE_CTX_set_verify_cb(again.get(),
                                 rules.revocation == kBestEffort ? excuse_lists : excuse_root);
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
SetupResult<std::vector<std::string>> read_trust_store(const std::string& directory,
                                                       std::set<Fingerprint>& trusted) {
  std::vector<std::string> warnings;
  if (directory.empty()) return warnings;
  const auto files = files_in(directory);
  if (!files) return files.error();
  for (const std::string& file : *files) {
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
  return warnings;
}

int verify_peer(X509_STORE_CTX* verification, void* verifier) {
  ERR_set_mark();
  const int error = static_cast<const PeerVerifier*>(verifier)->verify(verification);
  ERR_pop_to_mark();
  X509_STORE_CTX_set_error(verification, error);
  return error == X509_V_OK;
}

void free_verifier(void*, void* verifier, CRYPTO_EX_DATA*, int, long, void*) {
  delete static_cast<PeerVerifier*>(verifier);
}

}  // namespace

SetupResult<std::vector<std::string>> use_peer_rules(SSL_CTX* context, const PeerRules& rules) {
  if (rules == PeerRules()) return std::vector<std::string>();
  std::vector<std::string> damaged;
  auto lists = read_revocation_lists(rules.crl_directories, damaged);
  if (!lists) return lists.error();
  auto verifier = std::make_unique<PeerVerifier>(PeerVerifier{rules, std::move(*lists)});
  auto warnings = read_trust_store(rules.trust_directory, verifier->trusted);
  if (warnings) warnings->insert(warnings->end(), damaged.begin(), damaged.end());
  static const int kSlot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_verifier);
  if (SSL_CTX_set_ex_data(context, kSlot, verifier.get()) != 1)
    return SetupError{take_openssl_error()};
  SSL_CTX_set_cert_verify_callback(context, verify_peer, verifier.release());
  if (!rules.trust_directory.empty()) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    // Java shows no certificate whose issuer is missing from this list.
    SSL_CTX_set_client_CA_list(context, nullptr);
  }
  return warnings;
}

}  // namespace coney
