#include "broker/protocols/amqp091/channel/content_frames.h"

#include "amqp/methods.h"
#include "amqp/wire.h"
#include "broker/model/message/cache_hints.h"
#include "broker/protocols/amqp091/channel/method_frames.h"

namespace coney {
namespace {

char* store_frame_start(char* to, amqp::FrameType type, ChannelNumber channel, std::size_t size) {
  *to++ = static_cast<char>(type);
  to = amqp::wire::store(to, channel);
  return amqp::wire::store(to, static_cast<std::uint32_t>(size));
}

char* store_frame_end(char* to) {
  *to++ = static_cast<char>(amqp::kFrameEnd);
  return to;
}

char* store_frame(char* to, amqp::FrameType type, ChannelNumber channel, std::string_view payload) {
  to = store_frame_start(to, type, channel, payload.size());
  return store_frame_end(amqp::wire::store_bytes(to, payload));
}

struct DeliverMethod {
  std::string_view prefix;
  DeliveryTag tag;
  bool redelivered;
  std::string_view routing;

  std::size_t size() const { return prefix.size() + sizeof tag + 1 + routing.size(); }
  char* operator()(char* to) const {
    to = amqp::wire::store(amqp::wire::store_bytes(to, prefix), tag);
    *to++ = redelivered ? 1 : 0;
    return amqp::wire::store_bytes(to, routing);
  }
};

// In frames of at most `piece` bytes; what is large goes out by reference.
void send_body(ClientConnection& connection, ChannelNumber channel, const MessageRef& message,
               std::size_t piece) {
  OutputBuffer& output = connection.output();
  const std::string_view body = message->body();
  for (std::size_t at = 0; at < body.size(); at += piece) {
    const std::string_view part = body.substr(at, piece);
    char* to = output.reserve(amqp::kFrameHeaderSize);
    store_frame_start(to, amqp::FrameType::kBody, channel, part.size());
    output.commit(amqp::kFrameHeaderSize);
    if (part.size() < OutputBuffer::kReferenceFrom) {
      output.append(part);
    } else {
      output.append_reference(message, part);
    }
    output.append(std::string_view("\xCE", 1));
  }
}

// A small message is written in one piece.
template <typename StoreMethod>
void send_frames(ClientScope& client, std::size_t method_size, const MessageRef& message,
                 std::string_view header, StoreMethod&& store_method) {
  ClientConnection& connection = client.connection();
  const ChannelNumber channel = client.channel();
  OutputBuffer& output = connection.output();
  const std::string_view body = message->body();
  const std::uint32_t frame_max = connection.identity().frame_max;
  const std::size_t piece = frame_max == 0 ? body.size() : frame_max - amqp::kFrameOverhead;
  const bool in_one = body.size() < OutputBuffer::kReferenceFrom && body.size() <= piece;
  const std::size_t front = 2 * amqp::kFrameOverhead + method_size + header.size();
  if (front > OutputBuffer::kChunkSize / 2) {  // headers of many kilobytes
    std::string method(method_size, '\0');
    store_method(method.data());
    send_frame(connection, amqp::FrameType::kMethod, channel, method);
    send_frame(connection, amqp::FrameType::kHeader, channel, header);
  } else {
    const std::size_t inline_body =
        in_one && !body.empty() ? amqp::kFrameOverhead + body.size() : 0;
    char* const start = output.reserve(front + inline_body);
    char* to = store_frame_start(start, amqp::FrameType::kMethod, channel, method_size);
    to = store_frame_end(store_method(to));
    to = store_frame(to, amqp::FrameType::kHeader, channel, header);
    if (inline_body != 0) to = store_frame(to, amqp::FrameType::kBody, channel, body);
    output.commit(static_cast<std::size_t>(to - start));
    if (in_one) return connection.output_changed();
  }
  send_body(connection, channel, message, piece);
  connection.output_changed();
}

}  // namespace

void send_content(ClientScope& client, std::string_view method, const MessageRef& message) {
  client.connection().note_message_in_answer(message->size());
  send_frames(client, method.size(), message, message->header(),
              [&](char* to) { return amqp::wire::store_bytes(to, method); });
}

std::string delivery_prefix(std::string_view consumer_tag) {
  std::string prefix;
  amqp::Encoder encoder(prefix);
  encoder.u16(amqp::BasicDeliver::kMethod.id.class_id);
  encoder.u16(amqp::BasicDeliver::kMethod.id.method_id);
  encoder.short_string(consumer_tag);
  return prefix;
}

[[gnu::noinline]] void send_delivery(ClientScope& client, std::string_view prefix, DeliveryTag tag,
                                     bool redelivered, const MessageRef& message,
                                     std::string_view header) {
  const DeliverMethod method{prefix, tag, redelivered, message->routing()};
  send_frames(client, method.size(), message, header, method);
}

// Small ones fit any client's frames, and are written back to back.
[[gnu::flatten]] void send_deliveries(ClientScope& client, std::string_view prefix, DeliveryTag tag,
                                      bool redelivered, std::span<const MessageRef> messages) {
  const ChannelNumber channel = client.channel();
  OutputBuffer& output = client.connection().output();
  const std::size_t framing =
      3 * amqp::kFrameOverhead + DeliverMethod{prefix, tag, false, {}}.size();
  const auto size_of = [framing](const Message& message) {
    return message.body().empty() ? SIZE_MAX : framing + message.bytes().size();
  };
  const bool preloads = messages.size() > 1 && is_worth_preloading(*messages.front());
  if (preloads) {
    for (const MessageRef& message : messages) preload_head(*message);
  }
  for (auto next = messages.begin(); next != messages.end();) {
    if (size_of(**next) > amqp::kFrameMinSize) {
      send_delivery(client, prefix, tag++, redelivered, *next, (*next)->header());
      ++next;
      continue;
    }
    const std::span<char> room = output.reserve_at_least(size_of(**next));
    std::size_t used = 0;
    for (; next != messages.end() &&
           size_of(**next) <= std::min<std::size_t>(room.size() - used, amqp::kFrameMinSize);
         ++next) {
      if (preloads && next + 1 != messages.end()) preload(*next[1], next[1]->size());
      const DeliverMethod method{prefix, tag++, redelivered, (*next)->routing()};
      const std::string_view header = (*next)->header(), body = (*next)->body();
      char* to =
          store_frame_start(room.data() + used, amqp::FrameType::kMethod, channel, method.size());
      to = store_frame(store_frame_end(method(to)), amqp::FrameType::kHeader, channel, header);
      used = static_cast<std::size_t>(store_frame(to, amqp::FrameType::kBody, channel, body) -
                                      room.data());
    }
    output.commit(used);
  }
  client.connection().output_changed();
}

}  // namespace coney
