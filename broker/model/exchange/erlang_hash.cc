#include "broker/model/exchange/erlang_hash.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <limits>

namespace coney {
namespace {

struct Mixer {
  std::uint32_t a = 0x9e3779b9;
  std::uint32_t b = 0x9e3779b9;
  std::uint32_t c = 0;

  // Each of the three takes in the other two, one shift after the other.
  void mix() {
    round(13, 8, 13);
    round(12, 16, 5);
    round(3, 10, 15);
  }
  void round(int first, int second, int third) {
    a = (a - b - c) ^ (c >> first);
    b = (b - c - a) ^ (a << second);
    c = (c - a - b) ^ (b >> third);
  }
};

std::uint32_t little_endian(std::string_view bytes) {
  std::uint32_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    value |= std::uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  }
  return value;
}

// Erlang's exs1024s: an xorshift generator with 1024 bits of state, seeded by a smaller one.
class JumpGenerator {
 public:
  explicit JumpGenerator(std::uint64_t key) {
    constexpr std::uint64_t kMask = (1u << 21) - 1;
    const std::uint64_t part = (key & kMask) + 1;
    std::uint64_t small = (part * 2097131 & kMask) << 43 | (part * 2097133 & kMask) << 22 |
                          (part * 2097143 & kMask) << 1 | 1;
    for (auto word = state_.rbegin(); word != state_.rend(); ++word) {
      small ^= small >> 12;
      small ^= small << 25;
      small ^= small >> 27;
      *word = small * 2685821657736338717u;
    }
  }

  // In [0, 1), 53 bits.
  double next() {
    std::uint64_t first = state_[at_];
    at_ = (at_ + 1) % state_.size();
    std::uint64_t second = state_[at_];
    second ^= second << 31;
    second ^= second >> 11;
    first ^= first >> 30;
    state_[at_] = first ^ second;
    return static_cast<double>(state_[at_] * 1181783497276652981u >> 11) * 0x1p-53;
  }

 private:
  std::array<std::uint64_t, 16> state_;
  std::size_t at_ = 0;
};

// What terms of a kind begin with.
constexpr std::uint32_t kInteger = 0x9e3779b9;
constexpr std::uint32_t kEndOfList = 0x3c6ef372;
constexpr std::uint32_t kAtom = 0xdaa66d2b;
constexpr std::uint32_t kTuple = 0x8ff34781;
constexpr std::uint32_t kLargeNegative = 0x2e2ac13a;
constexpr std::uint32_t kLargePositive = 0xcc623af3;
constexpr std::uint32_t kFloat = 0x6a99b4ac;
constexpr std::uint32_t kBinary = 0x08d12e65;

// `before`: of what stands in front of it, 0 when nothing does.
std::uint32_t hash_binary(std::string_view bytes, std::uint32_t before) {
  if (bytes.empty()) return kBinary + before;
  Mixer mixer{.c = kBinary + before};
  const auto size = static_cast<std::uint32_t>(bytes.size());
  for (; bytes.size() >= 12; bytes.remove_prefix(12)) {
    mixer.a += little_endian(bytes.substr(0, 4));
    mixer.b += little_endian(bytes.substr(4, 4));
    mixer.c += little_endian(bytes.substr(8, 4));
    mixer.mix();
  }
  const auto rest = [&](std::size_t from) {
    return from < bytes.size() ? little_endian(bytes.substr(from, 4)) : 0;
  };
  mixer.a += rest(0);
  mixer.b += rest(4);
  mixer.c += size + (rest(8) << 8);  // the lowest byte is the size's
  mixer.mix();
  return mixer.c;
}

// P. J. Weinberger's hash.
std::uint32_t hash_name(std::string_view name) {
  std::uint32_t hash = 0;
  for (const char c : name) {
    hash = (hash << 4) + static_cast<unsigned char>(c);
    const std::uint32_t high = hash & 0xf0000000;
    hash ^= high >> 24 ^ high;
  }
  return hash;
}

// Of a term, part by part, in the order in which it is written.
class TermHash {
 public:
  void table(const amqp::Table& table) {
    for (const auto& [key, value] : table) {
      mix(3, 0, kTuple);
      binary(key);
      typed(value);
    }
    mix(2, 0, kEndOfList);
  }
  std::uint32_t value() const { return hash_; }

 private:
  void mix(std::uint32_t first, std::uint32_t second, std::uint32_t kind) {
    Mixer mixer{.a = kind + first, .b = kind + second, .c = hash_};
    mixer.mix();
    hash_ = mixer.c;
  }
  void mix_long(std::uint64_t value, std::uint32_t kind) {
    mix(static_cast<std::uint32_t>(value), static_cast<std::uint32_t>(value >> 32), kind);
  }
  void binary(std::string_view bytes) { hash_ = hash_binary(bytes, hash_); }
  void atom(std::string_view name) { mix(hash_name(name), 0, kAtom); }

  void integer(std::int64_t value) {
    constexpr std::int64_t kSmall = 1 << 27;
    const std::uint64_t size =
        value < 0 ? 0 - static_cast<std::uint64_t>(value) : std::uint64_t(value);
    if (value < -kSmall || value >= kSmall) {
      return mix_long(size, value < 0 ? kLargeNegative : kLargePositive);
    }
    if (value < 0) mix(static_cast<std::uint32_t>(size), 0, kInteger);
    mix(static_cast<std::uint32_t>(value), 0, kInteger);
  }

  void real(double value) {
    const auto bits = std::bit_cast<std::uint64_t>(value == 0 ? 0.0 : value);
    mix(static_cast<std::uint32_t>(bits >> 32), static_cast<std::uint32_t>(bits), kFloat);
  }

  void typed(const amqp::Value& value) {
    atom(amqp::type_name(value.tag));
    std::visit([this](const auto& data) { add(data); }, value.data);
  }

  void add(std::monostate) { atom("undefined"); }
  void add(bool value) { atom(value ? "true" : "false"); }
  void add(std::int64_t value) { integer(value); }
  void add(std::uint64_t value) {
    if (value > std::numeric_limits<std::int64_t>::max()) return mix_long(value, kLargePositive);
    integer(static_cast<std::int64_t>(value));
  }
  void add(double value) { real(value); }
  void add(const std::string& text) { binary(text); }
  void add(const amqp::Table& nested) { table(nested); }
  void add(const amqp::Decimal& decimal) {
    mix(2, 0, kTuple);
    integer(decimal.scale);
    integer(static_cast<std::uint32_t>(decimal.value));
  }
  void add(const amqp::Array& array) {
    for (const amqp::Value& each : array) {
      mix(2, 0, kTuple);
      typed(each);
    }
    mix(2, 0, kEndOfList);
  }

  std::uint32_t hash_ = 0;
};

}  // namespace

std::uint32_t erlang_hash(std::string_view bytes) {
  constexpr std::uint32_t kBits = (1u << 27) - 1;
  return hash_binary(bytes, 0) & kBits;
}

std::uint32_t erlang_hash(const amqp::Table& arguments) {
  TermHash hash;
  hash.table(arguments);
  return hash.value();
}

std::uint64_t jump_hash(std::uint64_t key, std::uint64_t buckets) {
  assert(buckets != 0 && buckets < std::uint64_t{1} << 53);
  if (buckets == 1) return 0;
  JumpGenerator generator(key);
  std::uint64_t bucket = 0;
  for (double next = 0; next < static_cast<double>(buckets);) {
    bucket = static_cast<std::uint64_t>(next);
    const double share = generator.next();
    if (share == 0) break;
    next = static_cast<double>(bucket + 1) / share;
  }
  return bucket;
}

}  // namespace coney
