#pragma once
// Reads the input as frames, as the body of a frame, as a value, as a message and as an address.

#include <string>
#include <string_view>

#include "protocols/amqp10/address.h"
#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/sections.h"
#include "protocols/amqp10/terminus.h"
#include "tests/fuzz/check.h"

namespace amqp10::fuzz {

using amqp::fuzz::check;

// Writes a value anew through the accessors, so that it gets its shortest encoding.
inline void rewrite(Writer& to, const Value& value) {
  const Type type = value.type();
  if (const auto truth = value.as_bool()) return to.boolean(*truth);
  if (type == Type::kUlong) return to.uint64(value.as_unsigned().value_or(0));
  if (type == Type::kLong) return to.int64(value.as_integer().value_or(0));
  if (type == Type::kString) return to.string(value.data());
  if (type == Type::kDescribed && value.descriptor().as_text()) {
    to.descriptor(value.descriptor().data());
    return rewrite(to, value.described());
  }
  if (type != Type::kList && type != Type::kMap) return to.value(value);
  const Writer::Mark mark = to.begin();
  for (Items all = value.items(); all.left() != 0;) rewrite(to, all.next());
  type == Type::kMap ? to.end_map(mark) : to.end_list(mark);
}

inline void check_value(std::string_view input) {
  Reader reader(input);
  const Value value = reader.next();
  value.find("a");
  if (!reader.ok() || !value.is_well_formed()) return;
  std::string copy, once, twice;
  Writer(copy).value(value);
  check(copy == input.substr(0, input.size() - reader.rest().size()), "a value is passed on as is");
  Writer first(once), second(twice);
  rewrite(first, value);
  check(once.size() <= copy.size(), "the shortest encoding is no longer than another");
  check(Value::of(once).is_well_formed(), "a written value is well-formed");
  rewrite(second, Value::of(once));
  check(once == twice, "a written value is read back");
}

template <Composite T>
void check_composite(const Value& fields) {
  T decoded;
  if (!decode_fields(fields, decoded)) return;
  const std::string bytes = encoded(decoded);
  const std::optional<T> again = decode<T>(Value::of(bytes));
  check(again && encoded(*again) == bytes, "decoded fields are written and read back");
}

template <Composite... Types>
void check_composites(const Value& fields) {
  (check_composite<Types>(fields), ...);
}

inline void check_body(std::string_view input) {
  const std::optional<FrameBody> body = split_body(input);
  if (!body) return;
  check(input.ends_with(body->payload), "the payload is the rest of the frame");
  check_composites<Open, Begin, Attach, Flow, Transfer, Disposition, Detach, End, SaslMechanisms,
                   SaslInit, SaslResponse, SaslOutcome, Source, Target, Rejected, Modified, Header,
                   Properties>(body->fields);
}

inline void check_frames(std::string_view input) {
  constexpr std::uint32_t kMaxSize = 4096;
  for (FrameRead read; (read = read_frame(input, kMaxSize)).status == FrameStatus::kFrame;) {
    check(read.size >= kFrameHeaderSize && read.size <= kMaxSize, "a frame has an allowed size");
    check(read_frame(input.substr(0, read.size - 1), kMaxSize).status == FrameStatus::kNeedMore,
          "a frame needs all its bytes");
    check_body(read.frame.body);
    input.remove_prefix(read.size);
  }
}

inline void check_address(std::string_view input) {
  check(percent_decode(percent_encode(input)) == input, "percent coding keeps the text");
  for (const auto& address : {parse_target(input), parse_source(input)}) {
    if (!address) continue;
    check(address->name.size() <= 255 && address->key.size() <= 255, "names are short strings");
    if (address->kind != Address::Kind::kQueue) continue;
    const std::optional<Address> again = parse_source(queue_address(address->name));
    check(again && again->name == address->name, "a queue's address names the queue");
  }
}

inline void codec(std::string_view input) {
  check_frames(input);
  check_body(input);
  check_value(input);
  check_address(input);
  if (Sections sections; !split_message(input, sections))
    check(sections.bare.ends_with(sections.body), "the bare message ends with the body");
}

}  // namespace amqp10::fuzz
