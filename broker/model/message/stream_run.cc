#include "broker/model/message/stream_run.h"

#include <isa-l/crc.h>

#include <cassert>
#include <string>

#include "amqp/wire.h"
#include "protocols/stream/entry.h"

namespace coney {
namespace {

constexpr std::uint8_t kRunContinues = 1, kRunHasFilterValue = 2, kRunHasPublisher = 4,
                       kRunHasPreviousId = 8, kRunHasClaim = 16, kRunHasChecksums = 32;

void write_run_text(amqp::Encoder& out, std::string_view text) {
  assert(text.size() <= UINT16_MAX);
  out.u16(static_cast<std::uint16_t>(text.size()));
  out.bytes(text);
}

// A content header without properties.
std::string header_of_run(std::size_t body_size) {
  constexpr std::uint16_t kClassBasic = 60;
  std::string header;
  amqp::Encoder out(header);
  out.u16(kClassBasic);
  out.u16(0);
  out.u64(body_size);
  out.u16(0);
  return header;
}

}  // namespace

std::optional<StreamRun> StreamRun::read(std::string_view trailer) {
  amqp::Decoder from(trailer.substr(1));
  const std::uint8_t flags = from.u8();
  StreamRun run{from.u32(), from.u16(), (flags & kRunContinues) != 0};
  if ((flags & kRunHasFilterValue) != 0) run.filter_value = from.bytes(from.u16());
  if ((flags & kRunHasPublisher) != 0) {
    Publisher publisher{from.bytes(from.u16()), from.u64()};
    if ((flags & kRunHasPreviousId) != 0) publisher.previous_id = from.u64();
    if ((flags & kRunHasClaim) != 0) publisher.claim = from.u64();
    run.publisher = publisher;
  }
  if ((flags & kRunHasChecksums) != 0) run.checksums = Checksums{from.u32(), from.u32()};
  const bool is_sound = from.ok() && run.entries != 0 && run.messages >= run.entries;
  return is_sound ? std::optional(run) : std::nullopt;
}

MessageRef StreamRun::with_body(std::string_view body) const {
  MessageBuilder run = builder(body.size());
  run.append(body);
  return run.finish();
}

MessageBuilder StreamRun::builder(std::size_t body_size) const {
  assert(entries != 0 && messages >= entries && messages <= kMostMessages);
  std::string trailer(1, kTag);
  amqp::Encoder out(trailer);
  out.u8(static_cast<std::uint8_t>(
      (continues ? kRunContinues : 0) | (checksums ? kRunHasChecksums : 0) |
      (filter_value ? kRunHasFilterValue : 0) | (publisher ? kRunHasPublisher : 0) |
      (publisher && publisher->claim != 0 ? kRunHasClaim : 0) |
      (publisher && publisher->previous_id ? kRunHasPreviousId : 0)));
  out.u32(messages);
  out.u16(entries);
  if (filter_value) write_run_text(out, *filter_value);
  if (publisher) {
    write_run_text(out, publisher->name);
    out.u64(publisher->first_id);
    if (publisher->previous_id) out.u64(*publisher->previous_id);
    if (publisher->claim != 0) out.u64(publisher->claim);
  }
  if (checksums) {
    out.u32(checksums->before);
    out.u32(checksums->after);
  }
  return {{}, {}, header_of_run(body_size), body_size, true, trailer};
}

MessageRef StreamRun::finish(MessageBuilder&& run, Checksums& checksums) {
  const Message& message = run.unfinished();
  const std::string_view body = message.body();
  checksums.after = crc32_gzip_refl(
      checksums.before, reinterpret_cast<const unsigned char*>(body.data()), body.size());
  amqp::wire::store(run.end_of_trailer() - sizeof checksums.after, checksums.after);
  return run.finish();
}

MessageRef StreamRun::behind(const Message& run, std::uint64_t id) {
  StreamRun rest = of(run).value();
  assert(id < rest.last_id());
  Publisher& publisher = rest.publisher.value();
  std::string_view body = run.body();
  for (; publisher.first_id <= id; ++publisher.first_id) {
    rest.messages -= stream_protocol::take_entry(body).value().messages;
    --rest.entries;
  }
  publisher.previous_id = id;
  rest.continues = false;
  rest.checksums.reset();
  return rest.with_body(body);
}

}  // namespace coney
