// A certificate revocation list (RFC 5280, section 5), and the rules that decide between several
// lists. Any thread.
#pragma once

#include <openssl/x509.h>

#include <atomic>
#include <memory>
#include <vector>

namespace coney {

class RevocationList {
 public:
  // Takes over one reference. REQUIRES: no other thread uses the list yet.
  explicit RevocationList(X509_CRL* list);
  RevocationList(const RevocationList&) = delete;
  RevocationList& operator=(const RevocationList&) = delete;
  ~RevocationList();

  X509_CRL* native() const { return list_; }
  bool is_delta() const;
  bool is_postdated() const;
  bool has_expired() const;
  bool has_issuer(const X509_NAME* name) const;
  // Checks the name and the signature. The key is remembered, so a repetition is cheap.
  bool is_signed_by(const X509* authority) const;

 private:
  X509_CRL* const list_;
  mutable std::atomic<EVP_PKEY*> signer_ = nullptr;  // Is set once, and owns a reference.
};

using RevocationLists = std::vector<std::shared_ptr<const RevocationList>>;

// The trusted certificates that have the name of a certificate's issuer, beginning with the issuer.
// There are several if the authority has changed its key.
using IssuerCertificates = std::vector<std::shared_ptr<X509>>;

bool is_signed_by_any(const RevocationList& list, const IssuerCertificates& issuers);

// Whether `list` is no older than `earlier`, and is complete if `earlier` is complete.
bool is_as_recent(const RevocationList& list, const RevocationList& earlier);

// Whether `list` is as recent as `earlier`, is valid already or has the same date, and has its
// key and covers its partition. A delta list covers only a delta list with the same base.
bool supersedes(const RevocationList& list, const RevocationList& earlier,
                const IssuerCertificates& issuers);

// Whether any list of the issuers, of whatever age, revokes the certificate. A later list with the
// same key can only release a hold. Without issuers, lists count by their issuer's name, without a
// signature, and release nothing.
bool is_revoked(X509* certificate, const IssuerCertificates& issuers, const RevocationLists& lists);

}  // namespace coney
