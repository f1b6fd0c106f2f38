#include "broker/base/transport/revocation_lists.h"

#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <tuple>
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

using FoundLists = SetupResult<RevocationLists>;  // At least one.

FoundLists decode_lists(const std::vector<std::string>& objects) {
  if (objects.empty()) return SetupError{"it has no revocation list"};
  RevocationLists lists;
  for (const std::string& der : objects) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    X509_CRL* const list = d2i_X509_CRL(nullptr, &bytes, std::ssize(der));
    if (!list) return SetupError{take_openssl_error()};
    lists.push_back(std::make_shared<const RevocationList>(list));
  }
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

struct DownloadedLists {
  RevocationLists latest;
  // Earlier lists stay until one supersedes them. The newest come first.
  RevocationLists retained;
  bool has_dropped_one = false;  // Nothing has superseded it.

  RevocationLists all() const {
    RevocationLists lists = latest;
    lists.insert(lists.end(), retained.begin(), retained.end());
    return lists;
  }

  bool is_outdated() const {
    return latest.empty() || std::ranges::any_of(latest, &RevocationList::has_expired);
  }
};

// A download over plain HTTP may be anything, so it must not make the cache forget a revocation.
SetupResult<DownloadedLists> renew_lists(const DownloadedLists& cached, RevocationLists found,
                                         const IssuerCertificates& issuers) {
  std::erase_if(found, [&](const auto& list) { return !is_signed_by_any(*list, issuers); });
  if (found.empty()) return SetupError{"the certificate's authority has not signed it"};
  for (const auto& earlier : cached.latest) {
    const auto follows = [&](const auto& list) { return is_as_recent(*list, *earlier); };
    if (!earlier->is_postdated() && std::ranges::none_of(found, follows))
      return SetupError{"it is older than the list in use, or is only a delta list"};
  }
  // A list that was postdated at its download supersedes the earlier ones only later.
  RevocationLists retained;
  for (const auto& earlier : cached.all()) {
    const auto covers = [&](const auto& list) { return supersedes(*list, *earlier, issuers); };
    if (std::ranges::none_of(found, covers) && std::ranges::none_of(retained, covers))
      retained.push_back(earlier);
  }
  constexpr std::size_t kMostRetained = 16;  // Each new base of a delta list leaves one behind.
  const bool drops = retained.size() > kMostRetained;
  // A list that is in force, or will be soon, must outlast those with later dates.
  while (retained.size() > kMostRetained) {
    const auto postdated = std::ranges::find_if(retained, &RevocationList::is_postdated);
    retained.erase(postdated == retained.end() ? std::prev(postdated) : postdated);
  }
  return DownloadedLists{std::move(found), std::move(retained), drops};
}

SetupResult<DownloadedLists> fetch_lists(const std::string& url, std::chrono::milliseconds timeout,
                                         const DownloadedLists& cached,
                                         const IssuerCertificates& issuers) {
  name_this_thread("download");
  const auto objects = fetch_der_lists(url, timeout);
  if (!objects) return objects.error();
  FoundLists found = decode_lists(*objects);
  if (!found) return found.error();
  return renew_lists(cached, std::move(*found), issuers);
}

std::string without_login_and_query(std::string url) {
  if (const std::size_t at = url.rfind('@'); at != url.npos) url.replace(0, at + 1, "http://");
  return url.substr(0, url.find('?'));
}

// Each authority has its own cache for a URL, so that it cannot displace the lists of another.
struct ListSource {
  std::string url;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> issuer_name{}, issuer_key{};

  ListSource(std::string address, const X509* issuer) : url(std::move(address)) {
    X509_NAME_digest(X509_get_subject_name(issuer), EVP_sha256(), issuer_name.data(), nullptr);
    X509_pubkey_digest(issuer, EVP_sha256(), issuer_key.data(), nullptr);
  }

  bool operator<(const ListSource& other) const {
    return std::tie(url, issuer_name, issuer_key) <
           std::tie(other.url, other.issuer_name, other.issuer_key);
  }
};

struct ListDownload {
  using Clock = std::chrono::steady_clock;

  DownloadedLists lists;
  std::shared_future<SetupResult<DownloadedLists>> next;
  Clock::time_point began = Clock::time_point::min(), lists_from;
  bool has_failed = false;

  RevocationLists await_lists() const {
    using namespace std::chrono_literals;
    if (!next.valid() || has_failed) return lists.all();
    // After a quiet time, the cached lists may be far older than a minute.
    const bool is_stale = lists.is_outdated() || lists_from < began - 5min;
    const bool has_ended = is_stale && next.wait_until(began + 500ms) == std::future_status::ready;
    return has_ended && next.get() ? next.get()->all() : lists.all();
  }
};

class ListDownloads {
 public:
  static ListDownloads& of_process() {
    static ListDownloads downloads;
    return downloads;
  }

  // Starts a download if one is due. Returns a copy, because the entry may be evicted.
  ListDownload renew(const std::string& url, const IssuerCertificates& issuers,
                     std::chrono::milliseconds timeout) {
    using namespace std::chrono_literals;
    const ListSource source(url, issuers.front().get());
    const std::lock_guard lock(mutex_);
    if (!by_source_.contains(source) && !make_room()) return {};
    ListDownload& download = by_source_[source];
    collect(url, download);
    const auto now = ListDownload::Clock::now();
    const bool is_urgent = download.has_failed || download.lists.is_outdated();
    if (!download.next.valid() && download.began < now - (is_urgent ? 10s : 60s)) {
      download.began = now;
      std::packaged_task<SetupResult<DownloadedLists>()> task(
          [url, timeout, issuers, cached = download.lists] {
            return fetch_lists(url, timeout, cached, issuers);
          });
      auto next = task.get_future();
      std::thread(std::move(task)).detach();
      download.next = std::move(next);
    }
    return download;
  }

  std::vector<std::string> take_warnings() {
    const std::lock_guard lock(mutex_);
    for (auto& [source, download] : by_source_) collect(source.url, download);
    return std::exchange(warnings_, {});
  }

 private:
  static constexpr std::size_t kMostUrls = 64;

  void collect(const std::string& url, ListDownload& download) {
    if (!download.next.valid() ||
        download.next.wait_for(std::chrono::seconds(0)) != std::future_status::ready)
      return;
    const auto found = std::exchange(download.next, {}).get();
    if (found) {
      download.lists = *found;
      download.lists_from = download.began;
      if (found->has_dropped_one)
        warnings_.push_back("no later list covers the 16 earlier revocation lists of " +
                            without_login_and_query(url) + ", so one of them is dropped");
    } else if (!download.has_failed) {
      warnings_.push_back("cannot download the revocation list " + without_login_and_query(url) +
                          ": " + found.error().reason);
    }
    download.has_failed = !found;
  }

  // Evicts the oldest download. Running ones stay, which limits the number of threads.
  bool make_room() {
    if (by_source_.size() < kMostUrls) return true;
    if (!std::exchange(has_been_full_, true))
      warnings_.emplace_back(
          "clients name more than 64 URLs of revocation lists, so the oldest downloads are "
          "dropped");
    for (auto& [source, download] : by_source_) collect(source.url, download);
    const auto oldest = std::ranges::min_element(by_source_, {}, [](const auto& each) {
      return std::pair(each.second.next.valid(), each.second.began);
    });
    if (oldest->second.next.valid()) return false;
    by_source_.erase(oldest);
    return true;
  }

  std::mutex mutex_;
  std::map<ListSource, ListDownload> by_source_;
  std::vector<std::string> warnings_;
  bool has_been_full_ = false;
};

std::vector<std::string> distribution_points_of(const X509* certificate, int extension) {
  const std::unique_ptr<CRL_DIST_POINTS, decltype(&CRL_DIST_POINTS_free)> points(
      static_cast<CRL_DIST_POINTS*>(X509_get_ext_d2i(certificate, extension, nullptr, nullptr)),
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

struct ListFile {
  std::optional<FileState> state;  // Before the last reading, if that has succeeded.
  RevocationLists lists;
};
using ListsByFile = std::map<std::string, ListFile>;

ListsByFile read_list_files(const std::vector<std::string>& files, ListsByFile earlier,
                            std::vector<std::string>& warnings) {
  ListsByFile lists;
  for (const std::string& file : files) {
    ListFile& kept = lists[file] = std::move(earlier[file]);
    const FileState state = state_of_file(file);
    if (kept.state == state) continue;
    if (const FoundLists found = read_list_file(file)) {
      kept = {state, *found};
    } else {
      kept.state.reset();
      warnings.push_back("cannot use the revocation list " + found.error().reason +
                         (kept.lists.empty() ? "" : "; its earlier content remains in use"));
    }
  }
  return lists;
}

}  // namespace

SetupResult<RevocationLists> read_list_file(const std::string& file) {
  const auto objects = read_der_objects(file, PEM_STRING_X509_CRL);
  if (!objects) return objects.error();
  FoundLists lists = decode_lists(*objects);
  if (!lists) return SetupError{file + ": " + lists.error().reason};
  return lists;
}

SetupResult<RevocationLists> read_revocation_lists(const std::vector<std::string>& directories,
                                                   std::vector<std::string>& warnings) {
  static std::mutex mutex;
  static std::map<std::string, ListsByFile> last_read;  // By directory.
  const std::lock_guard lock(mutex);
  RevocationLists lists;
  for (const std::string& directory : directories) {
    if (const auto files = files_in(directory)) {
      last_read[directory] = read_list_files(*files, std::move(last_read[directory]), warnings);
    } else if (last_read.contains(directory)) {
      warnings.push_back(files.error().reason + "; its earlier content remains in use");
    } else {
      return files.error();
    }
    for (const auto& [file, kept] : last_read[directory])
      lists.insert(lists.end(), kept.lists.begin(), kept.lists.end());
  }
  return lists;
}

RevocationLists download_revocation_lists(const std::vector<IssuedCertificate>& certificates,
                                          std::chrono::milliseconds timeout) {
  // All downloads start before the first wait, so the waits overlap.
  std::vector<ListDownload> downloads;
  for (const auto& [certificate, issuers] : certificates) {
    for (const int extension : {NID_crl_distribution_points, NID_freshest_crl}) {
      for (const std::string& url : distribution_points_of(certificate, extension))
        downloads.push_back(ListDownloads::of_process().renew(url, issuers, timeout));
    }
  }
  RevocationLists lists;
  for (const ListDownload& download : downloads) {
    for (auto& list : download.await_lists()) lists.push_back(std::move(list));
  }
  return lists;
}

std::vector<std::string> take_download_warnings() {
  return ListDownloads::of_process().take_warnings();
}

}  // namespace coney
