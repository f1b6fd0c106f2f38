#pragma once
// A mutator for protocols whose frames begin with their size in four bytes. It repeats, drops,
// swaps and changes whole frames.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/wire.h"

// libFuzzer's own mutator.
extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t max_size);

namespace coney::fuzz {

struct SizedFrameMutator {
  std::size_t head = 0;       // The bytes of an input in front of its first frame.
  std::size_t header = 0;     // The bytes of a frame that stay as they are, with the size.
  std::size_t uncounted = 0;  // The bytes of a frame that its size leaves out.
  std::vector<std::string_view> (*split)(std::string_view bytes) = nullptr;

  // Has the arguments and the result of LLVMFuzzerCustomMutator().
  std::size_t mutate(std::uint8_t* data, std::size_t size, std::size_t max_size,
                     unsigned seed) const {
    if (size <= head || seed % 4 == 0) return LLVMFuzzerMutate(data, size, max_size);
    const std::string changed =
        mutated({reinterpret_cast<const char*>(data) + head, size - head}, seed / 4);
    if (head + changed.size() > max_size) return LLVMFuzzerMutate(data, size, max_size);
    std::ranges::copy(changed, data + head);
    return head + changed.size();
  }

 private:
  // The frame keeps a true size, which libFuzzer's own changes rarely do.
  void mutate_frame(std::string& frame) const {
    constexpr std::size_t kRoom = 64;
    if (frame.size() <= header) return;
    const std::size_t size = frame.size() - header;
    frame.resize(frame.size() + kRoom);
    auto* const body = reinterpret_cast<std::uint8_t*>(frame.data()) + header;
    frame.resize(header + LLVMFuzzerMutate(body, size, size + kRoom));
    amqp::wire::store(frame.data(), static_cast<std::uint32_t>(frame.size() - uncounted));
  }

  std::string mutated(std::string_view bytes, unsigned seed) const {
    std::mt19937 random(seed);
    const std::vector<std::string_view> parts = split(bytes);
    std::vector<std::string> frames(parts.begin(), parts.end());
    std::string& one = frames[random() % frames.size()];
    std::string& other = frames[random() % frames.size()];
    const auto choice = random() % 6;
    if (choice == 0) one.clear();
    if (choice == 1) one += other;
    if (choice == 2) one.swap(other);
    if (choice > 2) mutate_frame(one);
    std::string joined;
    for (const std::string& frame : frames) joined += frame;
    return joined;
  }
};

}  // namespace coney::fuzz
