#include "broker/base/log/log_rotation.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include <array>
#include <charconv>
#include <cstdio>
#include <filesystem>

#include "broker/base/transport/file_descriptor.h"
#include "persistence/thread_name.h"

namespace coney::log {

namespace {

// Leaves the text as it is unless it begins with the letter and a number within the bounds.
std::optional<int> take_time_field(std::string_view& text, char letter, int least, int most) {
  if (!text.starts_with(letter)) return std::nullopt;
  int number = 0;
  const auto [end, error] = std::from_chars(text.data() + 1, text.data() + text.size(), number);
  if (error != std::errc() || number < least || number > most) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return number;
}

bool is_rotation_time(const RotationTimes& times, std::time_t time) {
  using namespace std::chrono;
  std::tm local{};
  localtime_r(&time, &local);
  const auto days = static_cast<int>(
      static_cast<unsigned>((year(local.tm_year + 1900) / (local.tm_mon + 1) / last).day()));
  const int wanted_day = times.day == RotationTimes::kLastDay
                             ? days
                             : std::min(days, times.day.value_or(local.tm_mday));
  return local.tm_min == times.minute && local.tm_hour == times.hour.value_or(local.tm_hour) &&
         local.tm_wday == times.weekday.value_or(local.tm_wday) && local.tm_mday == wanted_day;
}

// The file stays as it is if that fails.
void compress_file(const std::string& path) {
  name_this_thread("log-gzip");
  const std::string packed = path + ".gz";
  const FileDescriptor from(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!from) return;
  gzFile to = gzdopen(::open(packed.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640), "wb");
  if (!to) return;
  std::array<char, 32 << 10> piece{};
  ssize_t size = 0;
  do {
    size = ::read(from.get(), piece.data(), piece.size());
  } while (size > 0 && gzwrite(to, piece.data(), static_cast<unsigned>(size)) == size);
  const bool is_complete = gzclose(to) == Z_OK && size == 0;
  ::unlink((is_complete ? path : packed).c_str());
}

// Returns an empty path for a link such as /dev/stdout, whose target belongs to the parent process.
std::string file_to_rotate(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!fs::is_symlink(path, ignored)) return path;
  if (fs::equivalent(path, "/dev/stdout", ignored) || fs::equivalent(path, "/dev/stderr", ignored))
    return {};
  return fs::canonical(path, ignored).string();
}

}  // namespace

std::optional<RotationTimes> parse_rotation_times(std::string_view text) {
  if (text.size() < 2 || text.front() != '$') return std::nullopt;
  text.remove_prefix(1);
  RotationTimes times;
  if (text.starts_with("ML") || text.starts_with("Ml")) {
    text.remove_prefix(2);
    times.day = RotationTimes::kLastDay;
  } else {
    times.day = take_time_field(text, 'M', 1, 31);
  }
  if (!times.day) times.weekday = take_time_field(text, 'W', 0, 6);
  times.hour = take_time_field(text, 'D', 0, 23);
  if (!times.hour && (times.day || times.weekday)) times.hour = 0;
  times.minute = take_time_field(text, 'H', 0, 59).value_or(0);
  return text.empty() ? std::optional(times) : std::nullopt;
}

std::time_t next_rotation(const RotationTimes& times, std::time_t after) {
  std::time_t time = after - after % 60 + 60;
  while (!is_rotation_time(times, time)) time += 60;
  return time;
}

LogRotation::LogRotation(std::string path, const RotationConfig& config)
    : path_(std::move(path)), config_(config) {}

// The size comes from the file, because logrotate may have changed it. A device is never moved.
bool LogRotation::rotate_if_due(std::time_t now) {
  struct stat file{};
  if ((!config_.times && config_.bytes == 0) || ::stat(path_.c_str(), &file) != 0 ||
      !S_ISREG(file.st_mode))
    return false;
  bool is_due = config_.bytes != 0 && std::cmp_greater_equal(file.st_size, config_.bytes);
  if (config_.times) {
    if (!due_at_) due_at_ = next_rotation(*config_.times, std::min(now, file.st_mtime));
    is_due = is_due || now >= *due_at_;
    if (now >= *due_at_) due_at_ = next_rotation(*config_.times, now);
  }
  return is_due && file.st_size != 0 && rotate();
}

// Only the archives in front of the first gap move, so a file that cannot be renamed costs one.
bool LogRotation::rotate() {
  const std::string file = file_to_rotate(path_);
  if (file.empty()) return false;
  const auto archive = [&](std::uint32_t number) { return file + "." + std::to_string(number); };
  if (config_.kept_files == 0) return ::unlink(file.c_str()) == 0;
  if (compression_.valid()) compression_.get();
  const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
  std::uint32_t gap = 0;
  while (gap + 1 < config_.kept_files && (exists(archive(gap)) || exists(archive(gap) + ".gz")))
    ++gap;
  for (const char* ending : {"", ".gz"}) {
    ::unlink((archive(gap) + ending).c_str());
    for (std::uint32_t to = gap; to != 0; --to)
      std::rename((archive(to - 1) + ending).c_str(), (archive(to) + ending).c_str());
  }
  if (std::rename(file.c_str(), archive(0).c_str()) != 0) return false;
  if (config_.compresses) compression_ = std::async(std::launch::async, compress_file, archive(0));
  return true;
}

}  // namespace coney::log
