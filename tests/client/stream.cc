#include "tests/client/stream.h"

#include <fmt/core.h>
#include <zlib.h>

#include <algorithm>
#include <stdexcept>

#include "amqp/wire.h"

namespace coney::client::streams {
namespace {

constexpr std::uint16_t kAnswerBit = 0x8000, kNoString = UINT16_MAX, kNoBroker = UINT16_MAX;
constexpr std::uint8_t kBatchBit = 0x80;
constexpr int kGzipWindow = 16 + MAX_WBITS;

void require(bool holds, const char* complaint) {
  if (!holds) throw std::runtime_error(complaint);
}

// ---- writing ----

// A string has a size of two bytes, and a list or a map a count of four.
class Fields {
 public:
  template <typename... Values>
  static std::string of(const Values&... values) {
    Fields fields;
    (fields.add(values), ...);
    return std::move(fields.bytes_);
  }

 private:
  void add(std::uint8_t number) { amqp::Encoder(bytes_).u8(number); }
  void add(std::uint16_t number) { amqp::Encoder(bytes_).u16(number); }
  void add(std::uint32_t number) { amqp::Encoder(bytes_).u32(number); }
  void add(std::uint64_t number) { amqp::Encoder(bytes_).u64(number); }
  void add(std::string_view text) {
    add(static_cast<std::uint16_t>(text.size()));
    bytes_ += text;
  }
  void add(std::span<const std::string> texts) {
    add(static_cast<std::uint32_t>(texts.size()));
    for (const std::string_view text : texts) add(text);
  }
  void add(const Properties& properties) {
    add(static_cast<std::uint32_t>(properties.size()));
    for (const auto& [key, value] : properties) bytes_ += of(key, value);
  }
  void add(Start start) {
    add(static_cast<std::uint16_t>(start.kind));
    if (start.kind >= Start::Kind::kOffset) add(start.value);
  }

  std::string bytes_;
};

std::uint16_t number_of(Key key) {
  return static_cast<std::uint16_t>(key);
}

std::uint16_t answer_to(Key key) {
  return number_of(key) | kAnswerBit;
}

// ---- gzip ----

z_stream between(std::string_view from, std::string& to) {
  z_stream state{};
  state.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(from.data()));
  state.avail_in = static_cast<uInt>(from.size());
  state.next_out = reinterpret_cast<Bytef*>(to.data());
  state.avail_out = static_cast<uInt>(to.size());
  return state;
}

std::string gzipped(std::string_view plain) {
  std::string packed(plain.size() + plain.size() / 4 + 64, '\0');
  z_stream state = between(plain, packed);
  deflateInit2(&state, Z_BEST_SPEED, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY);
  const int result = deflate(&state, Z_FINISH);
  packed.resize(state.total_out);
  deflateEnd(&state);
  require(result == Z_STREAM_END, "a batch cannot be compressed");
  return packed;
}

std::string gunzipped(std::string_view packed, std::size_t size) {
  std::string plain(size, '\0');
  z_stream state = between(packed, plain);
  inflateInit2(&state, kGzipWindow);
  const bool is_whole = inflate(&state, Z_FINISH) == Z_STREAM_END && state.total_out == size;
  inflateEnd(&state);
  require(is_whole, "a compressed batch is damaged");
  return plain;
}

// ---- reading ----

struct RawEntry {
  std::uint8_t flags = 0;  // 0 for a single message.
  std::uint16_t messages = 1;
  std::uint32_t unpacked_size = 0;
  std::string_view data{};
};

RawEntry read_entry(amqp::Decoder& from) {
  RawEntry entry;
  if ((from.peek() & kBatchBit) != 0) entry = {from.u8(), from.u16(), from.u32()};
  entry.data = from.long_string();
  require(from.ok(), "an entry is cut short");
  return entry;
}

void unpack_batch(const RawEntry& batch, std::vector<std::string>& messages) {
  const auto compression = static_cast<Compression>(batch.flags >> 4 & 7);
  require(compression <= Compression::kGzip, "a batch has an unknown compression");
  const std::string plain = compression == Compression::kGzip
                                ? gunzipped(batch.data, batch.unpacked_size)
                                : std::string(batch.data);
  amqp::Decoder from(plain);
  for (std::uint16_t n = 0; n != batch.messages; ++n) messages.emplace_back(from.long_string());
  require(from.ok() && from.at_end(), "a batch has a wrong count");
}

std::string read_string(amqp::Decoder& from) {
  const std::uint16_t size = from.u16();
  return size == kNoString ? std::string() : std::string(from.bytes(size));
}

Code read_code(amqp::Decoder& from) {
  return static_cast<Code>(from.u16());
}

template <typename ReadItem>
void read_list(amqp::Decoder& from, const ReadItem& read_item) {
  for (std::uint32_t left = from.u32(); left != 0 && from.ok(); --left) read_item();
}

void read_chunk(amqp::Decoder& from, Chunk& chunk) {
  constexpr std::uint16_t kMagicAndType = 0x5000;
  require(from.u16() == kMagicAndType, "a chunk has a wrong magic byte or type");
  const std::uint16_t entries = from.u16();
  chunk.records = from.u32();
  chunk.time = from.u64();
  from.u64();  // The epoch.
  chunk.first_offset = from.u64();
  const std::uint32_t checksum = from.u32(), length = from.u32();
  from.u64();  // The sizes of the trailer and the Bloom filter, which are not sent.
  chunk.entries = from.bytes(length);
  const auto* const bytes = reinterpret_cast<const Bytef*>(chunk.entries.data());
  require(from.ok() && crc32(0, bytes, length) == checksum, "a chunk has a wrong checksum");
  amqp::Decoder content(chunk.entries);
  std::uint32_t records = 0;
  for (std::uint16_t n = 0; n != entries; ++n) records += read_entry(content).messages;
  require(content.at_end() && records == chunk.records, "a chunk has wrong counts");
}

void read_placements(amqp::Decoder& from, Frame& frame) {
  std::map<std::uint16_t, Endpoint> brokers;
  read_list(from, [&] {
    Endpoint& broker = brokers[from.u16()];
    broker = {read_string(from), from.u32()};
  });
  const auto listed = [&brokers](std::uint16_t number) {
    require(brokers.contains(number), "the metadata refers to a broker that it does not list");
    return brokers.at(number);
  };
  read_list(from, [&] {
    Placement& placement = frame.placements[read_string(from)];
    placement.code = read_code(from);
    const std::uint16_t leader = from.u16();
    if (placement.code == Code::kOk && leader != kNoBroker) placement.leader = listed(leader);
    read_list(from, [&] { placement.replicas.push_back(listed(from.u16())); });
  });
}

// Reads what follows the code.
void read_result(amqp::Decoder& from, Frame& frame) {
  switch (frame.key) {
    case Key::kResolveOffsetSpec:
      from.u16();  // The kind of the start.
      [[fallthrough]];
    case Key::kQueryPublisherSequence:
    case Key::kQueryOffset:
      frame.value = from.u64();
      return;
    case Key::kPeerProperties:
    case Key::kOpen:
      return read_list(from, [&] {
        std::string& value = frame.properties[read_string(from)];
        value = read_string(from);
      });
    case Key::kSaslHandshake:
    case Key::kRoute:
    case Key::kPartitions:
      return read_list(from, [&] { frame.names.push_back(read_string(from)); });
    case Key::kSaslAuthenticate:
      frame.text = from.long_string();
      return;
    case Key::kStreamStats:
      return read_list(from, [&] {
        std::int64_t& value = frame.statistics[read_string(from)];
        value = static_cast<std::int64_t>(from.u64());
      });
    case Key::kExchangeCommandVersions:
      return read_list(from, [&] {
        auto& range = frame.versions[static_cast<Key>(from.u16())];
        range = {from.u16(), from.u16()};
      });
    default:
      return;
  }
}

void read_answer(amqp::Decoder& from, Frame& frame) {
  if (frame.key != Key::kCredit) frame.correlation = from.u32();
  if (frame.key == Key::kMetadata) return read_placements(from, frame);
  frame.code = read_code(from);
  if (frame.key == Key::kCredit) frame.id = from.u8();
  const bool may_end = frame.code != Code::kOk || frame.key == Key::kSaslAuthenticate;
  if (!may_end || !from.at_end()) read_result(from, frame);
}

void read_command(amqp::Decoder& from, std::uint16_t version, Frame& frame) {
  switch (frame.key) {
    case Key::kPublishConfirm:
      frame.id = from.u8();
      return read_list(from, [&] { frame.confirmed.push_back(from.u64()); });
    case Key::kPublishError:
      frame.id = from.u8();
      return read_list(from, [&] { frame.refused.push_back({from.u64(), read_code(from)}); });
    case Key::kDeliver:
      frame.id = from.u8();
      if (version == 2) frame.chunk.committed_chunk = from.u64();
      return read_chunk(from, frame.chunk);
    case Key::kClose:
      frame.correlation = from.u32();
      [[fallthrough]];
    case Key::kMetadataUpdate:
      frame.code = read_code(from);
      frame.text = read_string(from);
      return;
    case Key::kConsumerUpdate:
      frame.correlation = from.u32();
      frame.id = from.u8();
      frame.is_active = from.u8() != 0;
      return;
    case Key::kTune:
      frame.value = from.u32();
      from.u32();  // The heartbeat.
      return;
    default:
      return require(frame.key == Key::kHeartbeat, "a frame has a key that no server sends");
  }
}

Frame read_frame(std::string_view bytes) {
  amqp::Decoder from(bytes);
  const std::uint16_t key = from.u16(), version = from.u16();
  Frame frame{static_cast<Key>(key & ~kAnswerBit), (key & kAnswerBit) != 0, bytes.size() + 4};
  frame.is_answer ? read_answer(from, frame) : read_command(from, version, frame);
  if (from.ok() && from.at_end()) return frame;
  throw std::runtime_error(fmt::format("a frame with the key {:#x} has a wrong size", key));
}

}  // namespace

// ---- entries ----

std::string plain_entry(std::string_view message) {
  return Fields::of(static_cast<std::uint32_t>(message.size())).append(message);
}

std::string batch_entry(std::span<const std::string> messages, Compression compression) {
  std::string plain;
  for (const std::string& message : messages) plain += plain_entry(message);
  const auto flags = static_cast<std::uint8_t>(kBatchBit | static_cast<unsigned>(compression) << 4);
  return Fields::of(flags, static_cast<std::uint16_t>(messages.size()),
                    static_cast<std::uint32_t>(plain.size())) +
         plain_entry(compression == Compression::kGzip ? gzipped(plain) : plain);
}

std::vector<std::string> messages_in(std::string_view entries) {
  std::vector<std::string> messages;
  for (amqp::Decoder from(entries); !from.at_end();) {
    const RawEntry entry = read_entry(from);
    entry.flags == 0 ? void(messages.emplace_back(entry.data)) : unpack_batch(entry, messages);
  }
  return messages;
}

// ---- to the server ----

Protocol::Protocol(Options options) : options_(std::move(options)) {
  request(Key::kPeerProperties, Fields::of(options_.properties));
}

void Protocol::send(std::uint16_t key, std::string_view fields, std::uint16_t version) {
  output_ += Fields::of(static_cast<std::uint32_t>(fields.size() + 4), key, version);
  output_ += fields;
}

void Protocol::publish(std::uint8_t publisher, std::span<const Published> entries) {
  const bool has_filters = std::ranges::any_of(
      entries, [](const Published& each) { return each.filter_value.has_value(); });
  std::string fields = Fields::of(publisher, static_cast<std::uint32_t>(entries.size()));
  for (const Published& each : entries) {
    fields += Fields::of(each.id);
    if (has_filters)
      fields += each.filter_value ? Fields::of(*each.filter_value) : Fields::of(kNoString);
    fields += each.entry;
  }
  send(number_of(Key::kPublish), fields, has_filters ? 2 : 1);
}

void Protocol::credit(std::uint8_t subscription, std::uint16_t chunks) {
  send(number_of(Key::kCredit), Fields::of(subscription, chunks));
}

void Protocol::store_offset(std::string_view name, std::string_view stream, std::uint64_t offset) {
  send(number_of(Key::kStoreOffset), Fields::of(name, stream, offset));
}

void Protocol::answer_consumer_update(std::uint32_t correlation, Start start) {
  send(answer_to(Key::kConsumerUpdate),
       Fields::of(correlation, static_cast<std::uint16_t>(Code::kOk), start));
}

void Protocol::heartbeat() {
  send(number_of(Key::kHeartbeat), "");
}

std::uint32_t Protocol::request(Key key, std::string_view fields) {
  send(number_of(key), Fields::of(++last_correlation_).append(fields));
  return last_correlation_;
}

std::uint32_t Protocol::create(std::string_view stream, const Properties& arguments) {
  return request(Key::kCreate, Fields::of(stream, arguments));
}

std::uint32_t Protocol::delete_stream(std::string_view stream) {
  return request(Key::kDelete, Fields::of(stream));
}

std::uint32_t Protocol::create_super_stream(std::string_view name,
                                            std::span<const std::string> partitions,
                                            std::span<const std::string> binding_keys,
                                            const Properties& arguments) {
  return request(Key::kCreateSuperStream, Fields::of(name, partitions, binding_keys, arguments));
}

std::uint32_t Protocol::delete_super_stream(std::string_view name) {
  return request(Key::kDeleteSuperStream, Fields::of(name));
}

std::uint32_t Protocol::partitions(std::string_view super_stream) {
  return request(Key::kPartitions, Fields::of(super_stream));
}

std::uint32_t Protocol::route(std::string_view routing_key, std::string_view super_stream) {
  return request(Key::kRoute, Fields::of(routing_key, super_stream));
}

std::uint32_t Protocol::metadata(std::span<const std::string> streams) {
  return request(Key::kMetadata, Fields::of(streams));
}

std::uint32_t Protocol::statistics(std::string_view stream) {
  return request(Key::kStreamStats, Fields::of(stream));
}

std::uint32_t Protocol::declare_publisher(std::uint8_t publisher, std::string_view stream,
                                          std::string_view name) {
  return request(Key::kDeclarePublisher, Fields::of(publisher, name, stream));
}

std::uint32_t Protocol::delete_publisher(std::uint8_t publisher) {
  return request(Key::kDeletePublisher, Fields::of(publisher));
}

std::uint32_t Protocol::query_publishing_id(std::string_view name, std::string_view stream) {
  return request(Key::kQueryPublisherSequence, Fields::of(name, stream));
}

std::uint32_t Protocol::subscribe(std::uint8_t subscription, std::string_view stream, Start start,
                                  std::uint16_t credit, const Properties& properties) {
  return request(Key::kSubscribe, Fields::of(subscription, stream, start, credit, properties));
}

std::uint32_t Protocol::unsubscribe(std::uint8_t subscription) {
  return request(Key::kUnsubscribe, Fields::of(subscription));
}

std::uint32_t Protocol::query_offset(std::string_view name, std::string_view stream) {
  return request(Key::kQueryOffset, Fields::of(name, stream));
}

std::uint32_t Protocol::resolve_offset(std::string_view stream, Start start) {
  return request(Key::kResolveOffsetSpec, Fields::of(stream, start, Properties()));
}

std::uint32_t Protocol::exchange_versions() {
  return request(
      Key::kExchangeCommandVersions,
      Fields::of(std::uint32_t{1}, number_of(Key::kDeliver), std::uint16_t{1}, std::uint16_t{2}));
}

std::uint32_t Protocol::close() {
  return request(Key::kClose,
                 Fields::of(static_cast<std::uint16_t>(Code::kOk), std::string_view("OK")));
}

// ---- from the server ----

void Protocol::receive(std::string_view bytes) {
  input_.erase(0, std::exchange(taken_, 0));
  input_ += bytes;
}

std::optional<Frame> Protocol::take_frame() {
  amqp::Decoder from(std::string_view(input_).substr(taken_));
  const std::string_view bytes = from.long_string();
  if (!from.ok()) return std::nullopt;
  taken_ += bytes.size() + 4;
  Frame frame = read_frame(bytes);
  if (frame.key == Key::kTune) tune(static_cast<std::uint32_t>(frame.value));
  if (frame.is_answer && !is_open_) go_on_with_handshake(frame);
  if (frame.key == Key::kClose && !frame.is_answer) {
    send(answer_to(Key::kClose),
         Fields::of(frame.correlation, static_cast<std::uint16_t>(Code::kOk)));
  }
  return frame;
}

void Protocol::go_on_with_handshake(const Frame& answer) {
  if (answer.code != Code::kOk) return void(refusal_ = answer.code);
  if (answer.key == Key::kPeerProperties) request(Key::kSaslHandshake, "");
  if (answer.key == Key::kSaslHandshake) {
    const std::string response = '\0' + options_.user + '\0' + options_.password;
    request(Key::kSaslAuthenticate, Fields::of(std::string_view("PLAIN")) + plain_entry(response));
  }
  is_open_ = answer.key == Key::kOpen;
}

void Protocol::tune(std::uint32_t offered_frame_max) {
  frame_max_ = options_.frame_max.value_or(offered_frame_max);
  send(answer_to(Key::kTune), Fields::of(frame_max_, options_.heartbeat_seconds));
  request(Key::kOpen, Fields::of(options_.vhost));
}

}  // namespace coney::client::streams
