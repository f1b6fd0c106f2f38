#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <random>

#include "tests/fuzz/amqp10_connection_entry.h"

// libFuzzer's own mutator.
extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t max_size);

namespace {

// The frame keeps a true size, which libFuzzer's own changes rarely do.
void mutate_frame(std::string& frame) {
  constexpr std::size_t kHeader = amqp10::kFrameHeaderSize, kRoom = 64;
  if (frame.size() <= kHeader) return;
  const std::size_t size = frame.size() - kHeader;
  frame.resize(frame.size() + kRoom);
  auto* const body = reinterpret_cast<std::uint8_t*>(frame.data()) + kHeader;
  frame.resize(kHeader + LLVMFuzzerMutate(body, size, size + kRoom));
  amqp::wire::store(frame.data(), static_cast<std::uint32_t>(frame.size()));
}

std::string mutated(std::string_view bytes, unsigned seed) {
  std::mt19937 random(seed);
  const std::vector<std::string_view> parts = coney::fuzz::amqp10_parts(bytes);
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

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::fuzz::amqp10_connection({reinterpret_cast<const char*>(data), size});
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t max_size, unsigned seed) {
  using coney::fuzz::kAmqp10Head;
  if (size <= kAmqp10Head || seed % 4 == 0) return LLVMFuzzerMutate(data, size, max_size);
  const std::string changed =
      mutated({reinterpret_cast<const char*>(data) + kAmqp10Head, size - kAmqp10Head}, seed / 4);
  if (kAmqp10Head + changed.size() > max_size) return LLVMFuzzerMutate(data, size, max_size);
  std::ranges::copy(changed, data + kAmqp10Head);
  return kAmqp10Head + changed.size();
}
