#include "tests/fuzz/harness/frame_mutator.h"

#include <algorithm>
#include <vector>

namespace coney::fuzz {
namespace {

template <typename Frames>
std::string joined(const Frames& frames) {
  std::string bytes;
  for (const auto& frame : frames) bytes += frame;
  return bytes;
}

}  // namespace

// A script makes sense either with the harness's login or without it, so that flag stays.
std::string FrameMutator::mutate(std::string_view input) {
  if (input.size() <= kInputHead) return change_bytes(input, false);
  std::string head(input.substr(0, kInputHead));
  input.remove_prefix(kInputHead);
  const std::size_t choice = below(32);
  if (choice == 0) head[0] = static_cast<char>(head[0] ^ 2 << below(3));
  if (choice == 1) head[1] = static_cast<char>(below(2) * below(256));
  if (choice <= 1) return head.append(input);
  return head + (choice <= 5 ? change_bytes(input, below(2) == 0) : change_frames(input));
}

std::string FrameMutator::cross(std::string_view input, std::string_view other) {
  constexpr std::size_t kMostFrames = 4;
  if (input.size() < kInputHead || other.size() <= kInputHead) return std::string(input);
  std::vector<std::string_view> frames = dialect_.split(input.substr(kInputHead));
  std::vector<std::string_view> taken = dialect_.split(other.substr(kInputHead));
  taken.erase(taken.begin(), taken.begin() + static_cast<std::ptrdiff_t>(below(taken.size())));
  taken.resize(std::min(taken.size(), 1 + below(kMostFrames)));
  frames.insert(frames.begin() + static_cast<std::ptrdiff_t>(late_below(frames.size() + 1)),
                taken.begin(), taken.end());
  return std::string(input.substr(0, kInputHead)) + joined(frames);
}

// Most fields have a length in front, so a change that keeps the size is more often understood.
std::string FrameMutator::change_frames(std::string_view bytes) {
  const std::vector<std::string_view> parts = dialect_.split(bytes);
  std::vector<std::string> frames(parts.begin(), parts.end());
  std::string& one = frames[late_below(frames.size())];
  std::string& other = frames[below(frames.size())];
  const std::size_t choice = below(8);
  // The longer a script is, the more often it loses a frame, so that the runs stay short.
  constexpr std::size_t kLongScript = 64;
  if (choice == 0 || below(kLongScript) < frames.size() || dialect_.frame_size(one) == 0) {
    one.clear();
  } else if (choice == 1) {
    one += other;
  } else if (choice == 2) {
    one.swap(other);
  } else {
    one = dialect_.mutate_frame(
        one, [this, choice](std::string_view part) { return change_bytes(part, choice > 4); });
  }
  return joined(frames);
}

std::string FrameMutator::change_bytes(std::string_view bytes, bool keeps_size) {
  constexpr std::size_t kRoom = 64;
  if (keeps_size && bytes.empty()) return {};
  std::string changed(bytes);
  changed.resize(bytes.size() + (keeps_size ? 0 : kRoom));
  const std::size_t size =
      mutate_bytes_(reinterpret_cast<std::uint8_t*>(changed.data()), bytes.size(), changed.size());
  if (!keeps_size) changed.resize(size);
  return changed;
}

}  // namespace coney::fuzz
