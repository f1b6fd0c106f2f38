// What RabbitMQ sends during a move: the frames and chunks of a stream, and messages.

#include <isa-l/crc.h>

#include "amqp/properties.h"
#include "broker/bridge/move/copied_chunk.h"
#include "broker/bridge/move/fetched_message.h"
#include "broker/bridge/move/stream_session.h"
#include "broker/model/message/message.h"
#include "tests/fuzz/check.h"

namespace coney::moving {
namespace {

using amqp::fuzz::check;

// The fuzzer would hardly find a checksum.
void read_with_checksum(std::string chunk) {
  constexpr std::size_t kChecksumAt = 32, kHeader = 48;
  if (chunk.size() < kHeader) return;
  const std::string entries =
      chunk.substr(kHeader, amqp::Decoder(std::string_view(chunk).substr(kChecksumAt + 4)).u32());
  std::string checksum;
  amqp::Encoder(checksum).u32(
      crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(entries.data()), entries.size()));
  CopyEntries part;
  KnownOffsets known;
  if (!add_chunk(chunk.replace(kChecksumAt, 4, checksum), part, known)) return;
  QueuePosition free = 0;
  for (const StreamMessage& run : part.entries) {
    check(run.first() >= free && run.offset < part.next, "the runs ascend within their part");
    free = run.offset + 1;
  }
}

struct ChunkReader final : SessionListener {
  void on_delivery(DeliveryTag /*tag*/, bool /*redelivered*/, MessageRef message) override {
    read_with_checksum(std::string(message->body()));
  }
  void on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool /*accepted*/) override {
    check(false, "a reader gets no confirm");
  }
};

void read_everything(std::string_view bytes) {
  read_with_checksum(std::string(bytes));
  ChunkReader reader;
  StreamSession session({.user = "user", .password = "secret", .host = "host"}, 0, reader);
  for (std::size_t taken = 0, come = 0; come < bytes.size(); come += 16) {
    taken += session.receive(bytes.substr(taken, come + 16 - taken));
    if (session.is_open()) session.consume({.queue = "s"}, UINT64_MAX);
  }
  if (const MessageRef view = read_view(bytes); view && is_view_of(*view, *view))
    with_view(*view, *view);
  if (!amqp::decode_content_header(bytes)) return;  // ClientSession refuses such a header.
  if (MessageRef stored = in_stored_form(MessageBuilder("", "", bytes, 0, false, {}).finish()))
    with_sections_of_headers(std::move(stored));
}

}  // namespace
}  // namespace coney::moving

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  coney::moving::read_everything({reinterpret_cast<const char*>(data), size});
  return 0;
}
