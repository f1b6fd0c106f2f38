#include "broker/client/input_buffer.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

#include "tests/support/seed.h"

namespace coney {
namespace {

// Frames of up to three times the headroom take both ways by which the rest of a read is kept.
TEST(InputBuffer, OffersEveryByteOnceHoweverTheStreamIsSplit) {
  std::mt19937_64 random(test::seed_of_this_run());
  std::string stream(40 * InputBuffer::kHeadroom, '\0');
  for (char& byte : stream) byte = static_cast<char>(random());
  InputBuffer input;
  std::string handled;
  std::size_t frame = 1;
  const auto take_frames = [&](std::string_view bytes) {
    const std::size_t before = handled.size();
    for (; frame != 0 && bytes.size() >= frame;) {
      handled.append(bytes.substr(0, frame));
      bytes.remove_prefix(frame);
      frame = std::min(1 + random() % (3 * InputBuffer::kHeadroom), stream.size() - handled.size());
    }
    return handled.size() - before;
  };
  std::vector<char> buffer(2 * InputBuffer::kHeadroom);
  for (std::size_t at = 0; at != stream.size();) {
    const std::span<char> read = std::span(buffer).subspan(InputBuffer::kHeadroom);
    const std::size_t size = stream.copy(read.data(), 1 + random() % read.size(), at);
    at += size;
    input.offer(input.move_in_front_of(read.first(size)), take_frames);
  }
  EXPECT_TRUE(handled == stream);
  EXPECT_TRUE(input.empty());
}

}  // namespace
}  // namespace coney
