#include "broker/base/transport/revocation_lists.h"

#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <future>
#include <map>
#include <mutex>

#include "broker/base/transport/der_files.h"
#include "broker/base/transport/openssl_error.h"
#include "persistence/thread_name.h"

namespace coney {

namespace {

RevocationList decode_list(const std::string& der) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
  return {d2i_X509_CRL(nullptr, &bytes, std::ssize(der)), X509_CRL_free};
}

// Returns null on any failure.
RevocationList fetch_list(const std::string& url, std::chrono::milliseconds timeout) {
  name_this_thread("download");
  const auto seconds = static_cast<int>(std::chrono::ceil<std::chrono::seconds>(timeout).count());
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> body(
      OSSL_HTTP_get(url.c_str(), /*proxy=*/"", nullptr, nullptr, nullptr, nullptr, nullptr, 0,
                    nullptr, nullptr, /*expect_asn1=*/1, kLargestDerFile, seconds),
      BIO_free_all);
  return {body ? d2i_X509_CRL_bio(body.get(), nullptr) : nullptr, X509_CRL_free};
}

bool has_expired(const RevocationList& list) {
  const ASN1_TIME* const end = list ? X509_CRL_get0_nextUpdate(list.get()) : nullptr;
  return !list || (end && X509_cmp_current_time(end) <= 0);
}

class ListDownloads {
 public:
  RevocationList get(const std::string& url, std::chrono::milliseconds timeout) {
    using namespace std::chrono_literals;
    std::unique_lock lock(mutex_);
    if (by_url_.size() >= kMostUrls && !by_url_.contains(url)) return nullptr;
    Download& download = by_url_[url];
    download.collect();
    const bool is_urgent = download.has_failed || has_expired(download.list);
    if (!download.next.valid() && download.began < Clock::now() - (is_urgent ? 10s : 60s)) {
      download.began = Clock::now();
      download.next = std::async(std::launch::async, fetch_list, url, timeout);
    }
    // After a quiet time, the cached list may be far older than a minute.
    const bool is_stale = has_expired(download.list) || download.list_from < download.began - 5min;
    if (download.next.valid() && is_stale && !download.has_failed) {
      const Download awaited = download;
      lock.unlock();
      awaited.next.wait_until(awaited.began + 500ms);
      lock.lock();
      download.collect();
    }
    return download.list;
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMostUrls = 64;

  struct Download {
    RevocationList list;
    std::shared_future<RevocationList> next;
    Clock::time_point began = Clock::time_point::min(), list_from;
    bool has_failed = false;

    void collect() {
      if (!next.valid() || next.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
        return;
      has_failed = !next.get();
      if (!has_failed) {
        list = next.get();
        list_from = began;
      }
      next = {};
    }
  };

  std::mutex mutex_;
  std::map<std::string, Download> by_url_;
};

std::vector<std::string> distribution_points_of(const X509* certificate) {
  const std::unique_ptr<CRL_DIST_POINTS, decltype(&CRL_DIST_POINTS_free)> points(
      static_cast<CRL_DIST_POINTS*>(
          X509_get_ext_d2i(certificate, NID_crl_distribution_points, nullptr, nullptr)),
      CRL_DIST_POINTS_free);
  std::vector<std::string> urls;
  for (int point = 0; point < sk_DIST_POINT_num(points.get()); ++point) {
    const DIST_POINT_NAME* const names = sk_DIST_POINT_value(points.get(), point)->distpoint;
    for (int n = 0; names && names->type == 0 && n < sk_GENERAL_NAME_num(names->name.fullname);
         ++n) {
      const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names->name.fullname, n);
      if (name->type != GEN_URI) continue;
      const unsigned char* const text = ASN1_STRING_get0_data(name->d.ia5);
      std::string url(text, text + ASN1_STRING_length(name->d.ia5));
      if (url.starts_with("http://")) urls.push_back(std::move(url));
    }
  }
  return urls;
}

}  // namespace

SetupResult<std::vector<RevocationList>> read_revocation_lists(
    const std::vector<std::string>& directories) {
  const std::string complaint = "cannot use the revocation list ";
  std::vector<RevocationList> lists;
  for (const std::string& directory : directories) {
    const auto files = files_in(directory);
    if (!files) return files.error();
    for (const std::string& file : *files) {
      const auto objects = read_der_objects(file, PEM_STRING_X509_CRL);
      if (!objects) return SetupError{complaint + objects.error().reason};
      for (const std::string& der : *objects) {
        if (!lists.emplace_back(decode_list(der)))
          return SetupError{complaint + file + ": " + take_openssl_error()};
      }
    }
  }
  return lists;
}

std::vector<RevocationList> download_revocation_lists(const X509* certificate,
                                                      std::chrono::milliseconds timeout) {
  static ListDownloads downloads;
  std::vector<RevocationList> lists;
  for (const std::string& url : distribution_points_of(certificate)) {
    if (RevocationList list = downloads.get(url, timeout)) lists.push_back(std::move(list));
  }
  return lists;
}

}  // namespace coney
