// Holds the codec against that of Qpid Proton. Random values are written by both, and each reads
// what the other has written.

#include <gtest/gtest.h>
#include <proton/codec.h>

#include <bit>
#include <cstring>
#include <memory>
#include <random>

#include "protocols/amqp10/writer.h"
#include "tests/support/seed.h"
#include "tests/unit/protocols/amqp10/encodings.h"

namespace amqp10 {
namespace {

using ProtonData = std::unique_ptr<pn_data_t, decltype(&pn_data_free)>;

template <typename T>
T bytes_as(std::string_view bytes) {
  T value{};
  bytes.copy(value.bytes, sizeof value.bytes);
  return value;
}

ProtonData new_data() {
  return {pn_data(0), pn_data_free};
}

std::string encoded_by_proton(const ProtonData& data) {
  std::string bytes(static_cast<std::size_t>(pn_data_encoded_size(data.get())) + 16, '\0');
  const ssize_t size = pn_data_encode(data.get(), bytes.data(), bytes.size());
  EXPECT_GT(size, 0);
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return bytes;
}

// Puts the same value into Proton's tree and into a Writer.
class TwinValues {
 public:
  TwinValues(std::mt19937_64& random, pn_data_t* data, std::string& out)
      : random_(random), data_(data), to_(out) {}

  void any(int levels) {
    switch (levels == 0 ? 0 : below(8)) {
      case 1:
      case 2:
        return compound(false, levels - 1);
      case 3:
        return compound(true, levels - 1);
      case 4:
        return described(levels - 1);
      case 5:
        return below(2) == 0 ? symbols() : array();
      default:
        return below(2) == 0 ? integer() : other();
    }
  }

 private:
  std::size_t below(std::size_t limit) { return random_() % limit; }
  // Most numbers lie at the edge of an encoding.
  std::uint64_t bits() {
    const std::uint64_t edge = (std::uint64_t{1} << (8 * below(8) + 7 * below(2))) + below(3) - 1;
    return below(4) == 0 ? random_() : below(2) == 0 ? edge : 0 - edge;
  }
  std::string text() {
    std::string letters(below(4) == 0 ? 245 + below(20) : below(6), '\0');
    for (char& each : letters) each = static_cast<char>('a' + below(26));
    return letters;
  }
  template <typename T>
  void put(int (*into_proton)(pn_data_t*, T), void (Writer::*write)(T), T value) {
    into_proton(data_, value);
    (to_.*write)(value);
  }
  template <typename T>
  void put(int (*into_proton)(pn_data_t*, T), void (Writer::*write)(T)) {
    put(into_proton, write, static_cast<T>(bits()));
  }
  void put_text(int (*into_proton)(pn_data_t*, pn_bytes_t),
                void (Writer::*write)(std::string_view)) {
    const std::string value = text();
    into_proton(data_, pn_bytes(value.size(), value.data()));
    (to_.*write)(value);
  }
  // The Writer has no method for these, but passes them on.
  void put_encoded(const std::string& bytes) { to_.value(Value::of(bytes)); }

  void integer() {
    switch (below(9)) {
      case 0:
        return put(pn_data_put_ubyte, &Writer::uint8);
      case 1:
        return put(pn_data_put_ushort, &Writer::uint16);
      case 2:
        return put(pn_data_put_uint, &Writer::uint32);
      case 3:
        return put(pn_data_put_ulong, &Writer::uint64);
      case 4:
        return put(pn_data_put_byte, &Writer::int8);
      case 5:
        return put(pn_data_put_short, &Writer::int16);
      case 6:
        return put(pn_data_put_int, &Writer::int32);
      case 7:
        return put(pn_data_put_long, &Writer::int64);
      default:
        return put(pn_data_put_timestamp, &Writer::timestamp);
    }
  }

  void other() {
    const std::uint64_t number = bits();
    const auto small = static_cast<std::uint32_t>(number);
    const std::string sixteen = encodings::big_endian(number, 8) + encodings::big_endian(bits(), 8);
    switch (below(12)) {
      case 0:
        pn_data_put_null(data_);
        return to_.null();
      case 1:
        return put(pn_data_put_bool, &Writer::boolean, number % 2 == 0);
      case 2:
        return put(pn_data_put_float, &Writer::float32, static_cast<float>(small) / 7);
      case 3:
        return put(pn_data_put_double, &Writer::float64, static_cast<double>(number) / -7);
      case 4:
        return put_text(pn_data_put_binary, &Writer::binary);
      case 5:
        return put_text(pn_data_put_string, &Writer::string);
      case 6:
        return put_text(pn_data_put_symbol, &Writer::symbol);
      case 7:
        pn_data_put_uuid(data_, bytes_as<pn_uuid_t>(sixteen));
        return to_.uuid(sixteen);
      case 8:
        pn_data_put_char(data_, small % 0xd800);
        return put_encoded(encodings::fixed(code::kChar, small % 0xd800));
      case 9:
        pn_data_put_decimal32(data_, small);
        return put_encoded(encodings::fixed(code::kDecimal32, small));
      case 10:
        pn_data_put_decimal64(data_, number);
        return put_encoded(encodings::fixed(code::kDecimal64, number));
      default:
        pn_data_put_decimal128(data_, bytes_as<pn_decimal128_t>(sixteen));
        return put_encoded(static_cast<char>(code::kDecimal128) + sixteen);
    }
  }

  void compound(bool is_map, int levels) {
    is_map ? pn_data_put_map(data_) : pn_data_put_list(data_);
    pn_data_enter(data_);
    const Writer::Mark mark = to_.begin();
    const bool is_long = below(30) == 0;
    const std::size_t count = is_long ? 250 + below(10) : below(5);
    for (std::size_t n = is_map ? count / 2 * 2 : count; n != 0; --n) any(is_long ? 0 : levels);
    is_map ? to_.end_map(mark) : to_.end_list(mark);
    pn_data_exit(data_);
  }

  // Proton does not read a described value directly inside another one.
  void described(int levels) {
    pn_data_put_described(data_);
    pn_data_enter(data_);
    if (below(2) == 0) {
      const std::uint64_t number = 0x100 + below(1000);
      pn_data_put_ulong(data_, number);
      to_.descriptor(number);
    } else {
      const std::string name = text();
      pn_data_put_symbol(data_, pn_bytes(name.size(), name.data()));
      to_.descriptor(name);
    }
    below(2) == 0 ? integer() : compound(true, levels);
    pn_data_exit(data_);
  }

  void symbols() {
    std::vector<std::string> names(below(4));
    pn_data_put_array(data_, false, PN_SYMBOL);
    pn_data_enter(data_);
    for (std::string& name : names) {
      name = text();
      pn_data_put_symbol(data_, pn_bytes(name.size(), name.data()));
    }
    pn_data_exit(data_);
    to_.symbols(std::vector<std::string_view>(names.begin(), names.end()));
  }

  void array() {
    std::vector<std::string> elements(1 + below(4));
    pn_data_put_array(data_, false, PN_LONG);
    pn_data_enter(data_);
    for (std::string& element : elements) {
      const auto value = static_cast<std::int64_t>(bits());
      pn_data_put_long(data_, value);
      element = encodings::number(value);
    }
    pn_data_exit(data_);
    put_encoded(encodings::array(elements));
  }

  std::mt19937_64& random_;
  pn_data_t* const data_;
  Writer to_;
};

void for_random_values(void (*compare)(const std::string& ours, const std::string& protons)) {
  std::mt19937_64 random(coney::test::seed_of_this_run());
  for (int round = 0; round != 2000 && !testing::Test::HasFailure(); ++round) {
    const ProtonData data = new_data();
    std::string ours;
    TwinValues(random, data.get(), ours).any(4);
    SCOPED_TRACE("round " + std::to_string(round));
    compare(ours, encoded_by_proton(data));
  }
}

TEST(Amqp10AgainstProton, ProtonReadsWhatWeWrite) {
  for_random_values([](const std::string& ours, const std::string& protons) {
    const ProtonData read = new_data();
    ASSERT_EQ(pn_data_decode(read.get(), ours.data(), ours.size()), std::ssize(ours));
    EXPECT_EQ(encodings::hex(encoded_by_proton(read)), encodings::hex(protons));
  });
}

TEST(Amqp10AgainstProton, WeReadWhatProtonWrites) {
  for_random_values([](const std::string& ours, const std::string& protons) {
    Reader reader(protons);
    const Value value = reader.next();
    ASSERT_TRUE(reader.ok() && reader.at_end() && value.is_well_formed());
    EXPECT_EQ(encodings::shown(value), encodings::shown(Value::of(ours)));
  });
}

}  // namespace
}  // namespace amqp10
