#include "broker/base/transport/revocation_lists.h"

#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <future>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "broker/base/transport/der_files.h"
#include "broker/base/transport/openssl_error.h"
#include "persistence/thread_name.h"

namespace coney {

namespace {

// The process exits without waiting for downloads, so OpenSSL must not free its tables under them.
// Only the first call of OpenSSL can ask for that.
[[maybe_unused]] const int kOpenSslOutlivesExit =
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);

using FoundLists = SetupResult<std::vector<RevocationList>>;  // At least one.

FoundLists decode_lists(const std::vector<std::string>& objects) {
  if (objects.empty()) return SetupError{"it has no revocation list"};
  std::vector<RevocationList> lists;
  for (const std::string& der : objects) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    if (!lists.emplace_back(d2i_X509_CRL(nullptr, &bytes, std::ssize(der)), X509_CRL_free))
      return SetupError{take_openssl_error()};
  }
  return lists;
}

FoundLists read_list_file(const std::string& file) {
  const auto objects = read_der_objects(file, PEM_STRING_X509_CRL);
  if (!objects) return objects.error();
  FoundLists lists = decode_lists(*objects);
  if (!lists) return SetupError{file + ": " + lists.error().reason};
  return lists;
}

SetupResult<std::vector<std::string>> fetch_der_lists(const std::string& url,
                                                      std::chrono::milliseconds timeout) {
  const auto seconds = static_cast<int>(std::chrono::ceil<std::chrono::seconds>(timeout).count());
  const std::time_t deadline = std::time(nullptr) + seconds;
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> body(
      OSSL_HTTP_get(url.c_str(), /*proxy=*/"", nullptr, nullptr, nullptr, nullptr, nullptr, 0,
                    nullptr, nullptr, /*expect_asn1=*/0, kLargestDerFile, seconds),
      BIO_free_all);
  if (!body) return SetupError{take_openssl_error()};
  std::string bytes;
  std::array<char, 16 << 10> piece{};
  while (bytes.size() <= kLargestDerFile) {
    const int size = BIO_read(body.get(), piece.data(), piece.size());
    if (size == 0) return der_objects_in(bytes, PEM_STRING_X509_CRL);
    if (size > 0) {
      bytes.append(piece.data(), static_cast<std::size_t>(size));
    } else if (!BIO_should_retry(body.get()) || BIO_wait(body.get(), deadline, 100) != 1) {
      return SetupError{"the transfer has broken off or timed out"};
    }
  }
  return SetupError{"it is larger than 64 MiB"};
}

FoundLists fetch_lists(const std::string& url, std::chrono::milliseconds timeout) {
  name_this_thread("download");
  const auto objects = fetch_der_lists(url, timeout);
  if (!objects) return objects.error();
  return decode_lists(*objects);
}

std::string without_login_and_query(std::string url) {
  if (const std::size_t at = url.rfind('@'); at != url.npos) url.replace(0, at + 1, "http://");
  return url.substr(0, url.find('?'));
}

bool has_expired(const std::vector<RevocationList>& lists) {
  return lists.empty() || std::ranges::any_of(lists, [](const RevocationList& list) {
           const ASN1_TIME* const end = X509_CRL_get0_nextUpdate(list.get());
           return end && X509_cmp_current_time(end) <= 0;
         });
}

class ListDownloads {
 public:
  static ListDownloads& of_process() {
    static ListDownloads downloads;
    return downloads;
  }

  std::vector<RevocationList> get(const std::string& url, std::chrono::milliseconds timeout) {
    using namespace std::chrono_literals;
    std::unique_lock lock(mutex_);
    if (!by_url_.contains(url) && !make_room()) return {};
    Download& download = by_url_[url];
    collect(url, download);
    const bool is_urgent = download.has_failed || has_expired(download.lists);
    if (!download.next.valid() && download.began < Clock::now() - (is_urgent ? 10s : 60s)) {
      download.began = Clock::now();
      std::packaged_task<FoundLists()> task([url, timeout] { return fetch_lists(url, timeout); });
      auto next = task.get_future();
      std::thread(std::move(task)).detach();
      download.next = std::move(next);
    }
    // After a quiet time, the cached lists may be far older than a minute.
    const bool is_stale =
        has_expired(download.lists) || download.lists_from < download.began - 5min;
    if (!download.next.valid() || !is_stale || download.has_failed) return download.lists;
    const Download awaited = download;  // The entry may be evicted meanwhile.
    lock.unlock();
    const bool has_ended =
        awaited.next.wait_until(awaited.began + 500ms) == std::future_status::ready;
    return has_ended && awaited.next.get() ? *awaited.next.get() : awaited.lists;
  }

  std::vector<std::string> take_warnings() {
    const std::lock_guard lock(mutex_);
    for (auto& [url, download] : by_url_) collect(url, download);
    return std::exchange(warnings_, {});
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::size_t kMostUrls = 64;

  struct Download {
    std::vector<RevocationList> lists;
    std::shared_future<FoundLists> next;
    Clock::time_point began = Clock::time_point::min(), lists_from;
    bool has_failed = false;
  };

  void collect(const std::string& url, Download& download) {
    if (!download.next.valid() ||
        download.next.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      return;
    const FoundLists found = std::exchange(download.next, {}).get();
    if (found) {
      download.lists = *found;
      download.lists_from = download.began;
    } else if (!download.has_failed) {
      warnings_.push_back("cannot download the revocation list " + without_login_and_query(url) +
                          ": " + found.error().reason);
    }
    download.has_failed = !found;
  }

  // Evicts the oldest download. Running ones stay, which limits the number of threads.
  bool make_room() {
    if (by_url_.size() < kMostUrls) return true;
    if (!std::exchange(has_been_full_, true))
      warnings_.emplace_back(
          "clients name more than 64 URLs of revocation lists, so the oldest downloads are "
          "dropped");
    for (auto& [url, download] : by_url_) collect(url, download);
    const auto oldest = std::ranges::min_element(by_url_, {}, [](const auto& each) {
      return std::pair(each.second.next.valid(), each.second.began);
    });
    if (oldest->second.next.valid()) return false;
    by_url_.erase(oldest);
    return true;
  }

  std::mutex mutex_;
  std::map<std::string, Download> by_url_;
  std::vector<std::string> warnings_;
  bool has_been_full_ = false;
};

// The results of X509_CRL_get0_by_cert().
constexpr int kNotOnList = 0, kOnList = 1, kRemovedFromList = 2;

bool is_hold(const X509_REVOKED* entry) {
  const std::unique_ptr<ASN1_ENUMERATED, decltype(&ASN1_ENUMERATED_free)> reason(
      static_cast<ASN1_ENUMERATED*>(
          X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)),
      ASN1_ENUMERATED_free);
  return reason && ASN1_ENUMERATED_get(reason.get()) == CRL_REASON_CERTIFICATE_HOLD;
}

// An authority may divide its certificates among several lists. Returns null for an undivided list.
const ASN1_OCTET_STRING* partition_of_list(const RevocationList& list) {
  const int at = X509_CRL_get_ext_by_NID(list.get(), NID_issuing_distribution_point, -1);
  return at < 0 ? nullptr : X509_EXTENSION_get_data(X509_CRL_get_ext(list.get(), at));
}

bool is_later_list(const RevocationList& list, const RevocationList& other) {
  const auto number_of = [](const RevocationList& each) {
    return std::unique_ptr<ASN1_INTEGER, decltype(&ASN1_INTEGER_free)>(
        static_cast<ASN1_INTEGER*>(
            X509_CRL_get_ext_d2i(each.get(), NID_crl_number, nullptr, nullptr)),
        ASN1_INTEGER_free);
  };
  const auto number = number_of(list), others = number_of(other);
  if (number && others) return ASN1_INTEGER_cmp(number.get(), others.get()) > 0;
  return ASN1_TIME_compare(X509_CRL_get0_lastUpdate(list.get()),
                           X509_CRL_get0_lastUpdate(other.get())) > 0;
}

bool releases_hold(const RevocationList& list, const RevocationList& holding, X509* certificate) {
  if (!is_later_list(list, holding) ||
      X509_cmp_current_time(X509_CRL_get0_lastUpdate(list.get())) >= 0)
    return false;
  const int found = X509_CRL_get0_by_cert(list.get(), nullptr, certificate);
  if (is_delta_list(list)) return found == kRemovedFromList;
  const ASN1_OCTET_STRING *part = partition_of_list(list), *held = partition_of_list(holding);
  return found == kNotOnList && (!part || (held && ASN1_OCTET_STRING_cmp(part, held) == 0));
}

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
    const std::vector<std::string>& directories, std::vector<std::string>& warnings) {
  using ByFile = std::map<std::string, std::vector<RevocationList>>;
  static std::mutex mutex;
  static std::map<std::string, ByFile> last_read;  // By directory.
  const std::lock_guard lock(mutex);
  std::vector<RevocationList> lists;
  for (const std::string& directory : directories) {
    const auto files = files_in(directory);
    if (!files) return files.error();
    ByFile earlier = std::exchange(last_read[directory], {});
    for (const std::string& file : *files) {
      const FoundLists found = read_list_file(file);
      const auto& kept = last_read[directory][file] = found ? *found : earlier[file];
      lists.insert(lists.end(), kept.begin(), kept.end());
      if (found) continue;
      warnings.push_back("cannot use the revocation list " + found.error().reason +
                         (kept.empty() ? "" : "; its earlier content remains in use"));
    }
  }
  return lists;
}

bool is_delta_list(const RevocationList& list) {
  return X509_CRL_get_ext_by_NID(list.get(), NID_delta_crl, -1) >= 0;
}

bool is_revoked(X509* certificate, const X509* issuer, const std::vector<RevocationList>& lists) {
  const auto is_of_issuer = [&](const RevocationList& list) {
    return X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_issuer_name(certificate)) == 0 &&
           (!issuer || X509_CRL_verify(list.get(), X509_get0_pubkey(issuer)) == 1);
  };
  for (const RevocationList& list : lists) {
    X509_REVOKED* entry = nullptr;
    if (X509_CRL_get0_by_cert(list.get(), &entry, certificate) != kOnList || !is_of_issuer(list))
      continue;
    const auto releases = [&](const RevocationList& other) {
      return releases_hold(other, list, certificate) && is_of_issuer(other);
    };
    if (!issuer || !is_hold(entry) || std::ranges::none_of(lists, releases)) return true;
  }
  return false;
}

std::vector<RevocationList> download_revocation_lists(const X509* certificate,
                                                      std::chrono::milliseconds timeout) {
  std::vector<RevocationList> lists;
  for (const std::string& url : distribution_points_of(certificate)) {
    for (RevocationList& list : ListDownloads::of_process().get(url, timeout))
      lists.push_back(std::move(list));
  }
  return lists;
}

std::vector<std::string> take_download_warnings() {
  return ListDownloads::of_process().take_warnings();
}

}  // namespace coney
