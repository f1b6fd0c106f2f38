#include "broker/protocols/amqp091/channel/publisher.h"

#include "amqp/frame.h"

namespace coney {

namespace {

// Frames that are the same as `frames`, the last message's, but for the bytes of the body need no
// second look. Adds such messages from the beginning of `bytes`, and drops them there.
void take_twins(std::string_view frames, std::string_view& bytes, MessageBatch& batch,
                std::size_t most) {
  const Message& last = *batch.all().back();
  const std::size_t size = last.body().size();
  const std::string_view front = frames.substr(0, frames.size() - size - 1);
  while (batch.size() < most && bytes.size() >= frames.size() &&
         bytes[frames.size() - 1] == frames.back() && bytes.starts_with(front)) {
    batch.add(MessageBuilder::like(last, {bytes.data() + front.size(), size}));
    bytes.remove_prefix(frames.size());
  }
}

}  // namespace

std::size_t Publisher::take_batch(std::string_view bytes, std::uint32_t max_payload) {
  const IncomingMessage::Rules rules = this->rules();
  std::string_view left = bytes;
  // Empty: another frame is next.
  const auto next = [&left, max_payload, channel = client_.channel()](
                        amqp::FrameType type) __attribute__((always_inline)) {
    const amqp::FrameRead read = amqp::read_frame(left, max_payload);
    if (read.status != amqp::FrameStatus::kFrame || read.frame.channel != channel ||
        read.frame.type != static_cast<std::uint8_t>(type))
      return std::string_view();
    left.remove_prefix(read.consumed);
    return read.frame.payload;
  };
  std::size_t taken = 0;
  while (!client_.closing() && client_.connection().takes_messages()) {
    const std::string_view method = next(amqp::FrameType::kMethod);
    if (method.empty()) break;
    const std::string_view header = next(amqp::FrameType::kHeader);
    const std::string_view body = next(amqp::FrameType::kBody);
    if (!IncomingMessage::is_whole(header, body, rules)) break;
    const bool is_repeated = incoming_.begin_again(method);
    if (!is_repeated && !begin_another(method)) break;
    incoming_.take_whole(header, body, rules);
    const std::string_view frames = bytes.substr(taken, bytes.size() - left.size() - taken);
    const bool is_routed = router_.finds_known_route(incoming_.envelope());
    if (is_routed && router_.takes_batches()) {
      MessageBatch& batch = router_.batch_for(incoming_.persistent());
      const std::size_t before = batch.size(), most = router_.batch_limit().longest(frames.size());
      // A batch that stays at one message needs no memory.
      if (before == (is_repeated ? 0 : 1))
        batch.reserve(std::min(most, before + 1 + left.size() / frames.size()));
      batch.add(incoming_.take());
      if (is_repeated && router_.has_lasting_route()) take_twins(frames, left, batch, most);
      router_.count_added(body.size(), batch.size() - before);
      if (batch.size() >= most) router_.end_batch();
    } else {
      router_.end_batch();
      is_routed ? router_.add(incoming_.take(), incoming_.envelope().mandatory)
                : check_and_publish();
      if (client_.rights().has_questions()) return bytes.size() - left.size();
    }
    taken = bytes.size() - left.size();
  }
  router_.end_batch();
  return taken;
}

// Returns false, and does nothing, unless the payload is a well-formed basic.publish.
bool Publisher::begin_another(std::string_view method) {
  amqp::Decoder decoder(method);
  if (decoder.u32() != amqp::BasicPublish::kMethod.id.packed()) return false;
  const auto publish = amqp::decode_arguments<amqp::BasicPublish>(decoder.rest());
  if (publish) begin(method, *publish);
  return publish.has_value();
}

void Publisher::take_frame(std::optional<ProtocolError> error, std::size_t size) {
  if (error) [[unlikely]]
    return fail(std::move(*error));
  if (!incoming_.arriving()) {
    uncount_parts();
    take_message();
  } else if (incoming_.envelope().properties) {
    part_bytes_ += size;
    client_.connection().count_part(size);
  }
}

void Publisher::take_message() {
  if (!router_.finds_known_route(incoming_.envelope())) return check_and_publish();
  router_.add(incoming_.take(), incoming_.envelope().mandatory);
  router_.end_batch();
}

void Publisher::check_and_publish() {
  client_.handles(amqp::BasicPublish::kMethod.id);
  if (incoming_.immediate())
    return client_.fail(connection_error(ReplyCode::kNotImplemented, "immediate=true"));
  router_.publish(incoming_.envelope(), [this] { return incoming_.take(); });
}

}  // namespace coney
