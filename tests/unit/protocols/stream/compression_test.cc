#include "protocols/stream/compression.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "tests/support/source_path.h"

namespace coney::stream_protocol {
namespace {

// A batch of 50 messages, each with one data section.
std::string sample_contents() {
  std::string contents;
  amqp::Encoder to(contents);
  for (int number = 0; number != 50; ++number) {
    std::string body;
    for (int copy = 0; copy != 130; ++copy) body += "message " + std::to_string(number) + " ";
    std::string message("\0\x53\x75\xb0", 4);
    amqp::Encoder(message).long_string(body);
    to.long_string(message);
  }
  return contents;
}

struct CompressedSample {
  Compression compression;
  std::string data;
};

std::map<std::string, CompressedSample> compressed_samples() {
  const std::map<std::string, Compression> kinds{{".gz", Compression::kGzip},
                                                 {".snappy", Compression::kSnappy},
                                                 {".lz4", Compression::kLz4},
                                                 {".zst", Compression::kZstd}};
  std::map<std::string, CompressedSample> samples;
  for (const auto& file : std::filesystem::directory_iterator(
           test::source_path("tests/unit/protocols/stream/data/compressed"))) {
    std::ifstream in(file.path(), std::ios::binary);
    samples[file.path().filename()] = {kinds.at(file.path().extension()),
                                       {std::istreambuf_iterator<char>(in), {}}};
  }
  EXPECT_EQ(samples.size(), 14U);
  return samples;
}

TEST(BatchCompression, ReadsWhatTheLibrariesOfAllClientsWrite) {
  const std::string contents = sample_contents();
  for (const auto& [name, sample] : compressed_samples()) {
    for (const std::size_t most : {contents.size(), contents.size() + 1000})
      EXPECT_TRUE(decompress(sample.compression, sample.data, most) == contents) << name;
  }
}

TEST(BatchCompression, RefusesAResultAboveTheLimit) {
  for (const auto& [name, sample] : compressed_samples()) {
    for (const std::size_t most : {std::size_t{0}, std::size_t{1}, sample_contents().size() - 1})
      EXPECT_FALSE(decompress(sample.compression, sample.data, most)) << name << " " << most;
  }
}

TEST(BatchCompression, RefusesDataThatIsCutShortOrHasARest) {
  for (const auto& [name, sample] : compressed_samples()) {
    const std::string_view data = sample.data;
    EXPECT_FALSE(decompress(sample.compression, data.substr(0, data.size() - 1), 1 << 17)) << name;
    EXPECT_FALSE(decompress(sample.compression, sample.data + "\1\2\3", 1 << 17)) << name;
  }
}

TEST(BatchCompression, JoinsStreamsThatFollowEachOther) {
  const std::string twice = sample_contents() + sample_contents();
  for (const auto& [name, sample] : compressed_samples()) {
    if (name.find("block") != std::string::npos) continue;
    EXPECT_TRUE(decompress(sample.compression, sample.data + sample.data, twice.size()) == twice)
        << name;
  }
}

TEST(BatchCompression, SnappyFramesMayBePlainOrPadded) {
  using namespace std::string_literals;
  const std::string head = "\xff\x06\0\0sNaPpY"s, plain = "\x01\x07\0\0sum.abc"s;
  EXPECT_EQ(decompress(Compression::kSnappy, head + plain + "\xfe\x02\0\0.."s + plain, 6),
            "abcabc");
  EXPECT_FALSE(decompress(Compression::kSnappy, head + "\x02\x04\0\0sum."s, 6)) << "reserved";
  EXPECT_FALSE(decompress(Compression::kSnappy, head + "\x01\x03\0\0sum"s, 6));
}

TEST(BatchCompression, RefusesAnUnknownOrAWrongCompression) {
  const CompressedSample sample = compressed_samples().at("go.gz");
  for (const int other : {2, 3, 4, 5, 7})
    EXPECT_FALSE(decompress(static_cast<Compression>(other), sample.data, 1 << 17)) << other;
}

}  // namespace
}  // namespace coney::stream_protocol
