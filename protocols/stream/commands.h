#pragma once
// The commands of the stream protocol and their answers, for the broker and for clients. fields.h
// encodes and decodes them. Their views are into a frame, or into the caller's memory. Pure.

#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "protocols/stream/fields.h"

namespace coney::stream_protocol {

struct Property {
  std::string_view key{};
  std::string_view value{};
  static auto fields(auto& of) { return std::tie(of.key, of.value); }
};

using Properties = std::vector<Property>;
using Names = std::vector<std::string_view>;

// Of several properties with this key, the last one counts.
inline std::optional<std::string_view> find_property(const Properties& all, std::string_view key) {
  for (auto at = all.rbegin(); at != all.rend(); ++at) {
    if (at->key == key) return at->value;
  }
  return std::nullopt;
}

// The answer to a request for which no other answer is named below.
template <Key kRequest>
struct Answer {
  static constexpr Key kKey = answer_to(kRequest);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  static auto fields(auto& of) { return std::tie(of.correlation, of.code); }
};

template <Key kRequest>
struct NumberAnswer {
  static constexpr Key kKey = answer_to(kRequest);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::uint64_t value = 0;
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.value); }
};

template <Key kRequest>
struct NamesAnswer {
  static constexpr Key kKey = answer_to(kRequest);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  Names names{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.names); }
};

// ---- the connection ----

struct PeerProperties {
  static constexpr Key kKey = Key::kPeerProperties;
  std::uint32_t correlation = 0;
  Properties properties{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.properties); }
};

struct PeerPropertiesAnswer {
  static constexpr Key kKey = answer_to(Key::kPeerProperties);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  Properties properties{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.properties); }
};

struct SaslHandshake {
  static constexpr Key kKey = Key::kSaslHandshake;
  std::uint32_t correlation = 0;
  static auto fields(auto& of) { return std::tie(of.correlation); }
};

using SaslHandshakeAnswer = NamesAnswer<Key::kSaslHandshake>;

struct SaslAuthenticate {
  static constexpr Key kKey = Key::kSaslAuthenticate;
  std::uint32_t correlation = 0;
  std::string_view mechanism{};
  Bytes response{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.mechanism, of.response); }
};

struct SaslAuthenticateAnswer {
  static constexpr Key kKey = answer_to(Key::kSaslAuthenticate);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::optional<Bytes> challenge{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.challenge); }
};

// Some clients answer with the key of the request.
template <Key kOwnKey>
struct TuneWith {
  static constexpr Key kKey = kOwnKey;
  std::uint32_t frame_max = 0;  // Bytes; 0 is no limit.
  std::uint32_t heartbeat = 0;  // Seconds; 0 is none.
  static auto fields(auto& of) { return std::tie(of.frame_max, of.heartbeat); }
};

using Tune = TuneWith<Key::kTune>;
using TuneAnswer = TuneWith<answer_to(Key::kTune)>;

struct Open {
  static constexpr Key kKey = Key::kOpen;
  std::uint32_t correlation = 0;
  std::string_view vhost{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.vhost); }
};

struct OpenAnswer {
  static constexpr Key kKey = answer_to(Key::kOpen);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::optional<Properties> properties{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.properties); }
};

struct Close {
  static constexpr Key kKey = Key::kClose;
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::string_view reason{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.reason); }
};

struct Heartbeat {
  static constexpr Key kKey = Key::kHeartbeat;
  static auto fields(auto& /*of*/) { return std::tuple(); }
};

struct VersionRange {
  Key key{};
  std::uint16_t lowest = 1;
  std::uint16_t highest = 1;
  static auto fields(auto& of) { return std::tie(of.key, of.lowest, of.highest); }
};

struct CommandVersions {
  static constexpr Key kKey = Key::kCommandVersions;
  std::uint32_t correlation = 0;
  std::vector<VersionRange> versions{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.versions); }
};

struct CommandVersionsAnswer {
  static constexpr Key kKey = answer_to(Key::kCommandVersions);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::vector<VersionRange> versions{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.versions); }
};

// ---- publishing ----

struct DeclarePublisher {
  static constexpr Key kKey = Key::kDeclarePublisher;
  std::uint32_t correlation = 0;
  std::uint8_t publisher = 0;
  std::string_view name{};  // Without a name, nothing is deduplicated.
  std::string_view stream{};
  static auto fields(auto& of) {
    return std::tie(of.correlation, of.publisher, of.name, of.stream);
  }
};

// Version 2 has filter values.
template <std::uint16_t kOwnVersion>
struct PublishIn {
  static constexpr Key kKey = Key::kPublish;
  static constexpr std::uint16_t kVersion = kOwnVersion;
  std::uint8_t publisher = 0;
  std::uint32_t count = 0;  // As in RabbitMQ, the broker ignores it.
  Rest entries{};           // See published_entry.h.
  static auto fields(auto& of) { return std::tie(of.publisher, of.count, of.entries); }
};

using Publish = PublishIn<1>;
using Publish2 = PublishIn<2>;

struct PublishConfirm {
  static constexpr Key kKey = Key::kPublishConfirm;
  std::uint8_t publisher = 0;
  std::vector<std::uint64_t> ids{};
  static auto fields(auto& of) { return std::tie(of.publisher, of.ids); }
};

struct RefusedId {
  std::uint64_t id = 0;
  Code code = Code::kOk;
  static auto fields(auto& of) { return std::tie(of.id, of.code); }
};

struct PublishError {
  static constexpr Key kKey = Key::kPublishError;
  std::uint8_t publisher = 0;
  std::vector<RefusedId> ids{};
  static auto fields(auto& of) { return std::tie(of.publisher, of.ids); }
};

struct QuerySequence {
  static constexpr Key kKey = Key::kQuerySequence;
  std::uint32_t correlation = 0;
  std::string_view name{};
  std::string_view stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.name, of.stream); }
};

using QuerySequenceAnswer = NumberAnswer<Key::kQuerySequence>;

struct DeletePublisher {
  static constexpr Key kKey = Key::kDeletePublisher;
  std::uint32_t correlation = 0;
  std::uint8_t publisher = 0;
  static auto fields(auto& of) { return std::tie(of.correlation, of.publisher); }
};

// ---- reading; Deliver is in chunk.h ----

struct Subscribe {
  static constexpr Key kKey = Key::kSubscribe;
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  std::string_view stream{};
  OffsetSpec start{};
  std::uint16_t credit = 0;  // Chunks.
  Properties properties{};
  static auto fields(auto& of) {
    return std::tie(of.correlation, of.subscription, of.stream, of.start, of.credit, of.properties);
  }
};

struct Credit {
  static constexpr Key kKey = Key::kCredit;
  std::uint8_t subscription = 0;
  std::uint16_t credit = 0;
  static auto fields(auto& of) { return std::tie(of.subscription, of.credit); }
};

// Only an error is answered.
struct CreditAnswer {
  static constexpr Key kKey = answer_to(Key::kCredit);
  Code code = Code::kOk;
  std::uint8_t subscription = 0;
  static auto fields(auto& of) { return std::tie(of.code, of.subscription); }
};

struct Unsubscribe {
  static constexpr Key kKey = Key::kUnsubscribe;
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  static auto fields(auto& of) { return std::tie(of.correlation, of.subscription); }
};

// A request of the broker.
struct ConsumerUpdate {
  static constexpr Key kKey = Key::kConsumerUpdate;
  std::uint32_t correlation = 0;
  std::uint8_t subscription = 0;
  bool is_active = false;
  static auto fields(auto& of) { return std::tie(of.correlation, of.subscription, of.is_active); }
};

struct ConsumerUpdateAnswer {
  static constexpr Key kKey = answer_to(Key::kConsumerUpdate);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  OffsetSpec start{};
  Rest ignored{};  // Some clients send a value with every kind of start.
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.start, of.ignored); }
};

// Has no answer.
struct StoreOffset {
  static constexpr Key kKey = Key::kStoreOffset;
  std::string_view name{};
  std::string_view stream{};
  std::uint64_t offset = 0;
  static auto fields(auto& of) { return std::tie(of.name, of.stream, of.offset); }
};

struct QueryOffset {
  static constexpr Key kKey = Key::kQueryOffset;
  std::uint32_t correlation = 0;
  std::string_view name{};
  std::string_view stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.name, of.stream); }
};

using QueryOffsetAnswer = NumberAnswer<Key::kQueryOffset>;

struct ResolveOffset {
  static constexpr Key kKey = Key::kResolveOffset;
  std::uint32_t correlation = 0;
  std::string_view stream{};
  OffsetSpec start{};
  Properties properties{};
  static auto fields(auto& of) {
    return std::tie(of.correlation, of.stream, of.start, of.properties);
  }
};

struct ResolveOffsetAnswer {
  static constexpr Key kKey = answer_to(Key::kResolveOffset);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  OffsetSpec start = {OffsetSpec::Kind::kOffset};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.start); }
};

// ---- streams ----

struct Create {
  static constexpr Key kKey = Key::kCreate;
  std::uint32_t correlation = 0;
  std::string_view stream{};
  Properties arguments{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.stream, of.arguments); }
};

struct Delete {
  static constexpr Key kKey = Key::kDelete;
  std::uint32_t correlation = 0;
  std::string_view stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.stream); }
};

struct Metadata {
  static constexpr Key kKey = Key::kMetadata;
  std::uint32_t correlation = 0;
  Names streams{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.streams); }
};

struct BrokerAddress {
  std::uint16_t reference = 0;
  std::string_view host{};
  std::uint32_t port = 0;
  static auto fields(auto& of) { return std::tie(of.reference, of.host, of.port); }
};

inline constexpr std::uint16_t kNoBroker = UINT16_MAX;

// The leader and the replicas are references of brokers.
struct StreamPlaces {
  std::string_view stream{};
  Code code = Code::kOk;
  std::uint16_t leader = kNoBroker;
  std::vector<std::uint16_t> replicas{};
  static auto fields(auto& of) { return std::tie(of.stream, of.code, of.leader, of.replicas); }
};

struct MetadataAnswer {
  static constexpr Key kKey = answer_to(Key::kMetadata);
  std::uint32_t correlation = 0;
  std::vector<BrokerAddress> brokers{};
  std::vector<StreamPlaces> streams{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.brokers, of.streams); }
};

// The stream's publishers and subscriptions on this connection have ended.
struct MetadataUpdate {
  static constexpr Key kKey = Key::kMetadataUpdate;
  Code code = Code::kStreamNotAvailable;
  std::string_view stream{};
  static auto fields(auto& of) { return std::tie(of.code, of.stream); }
};

struct StreamStats {
  static constexpr Key kKey = Key::kStreamStats;
  std::uint32_t correlation = 0;
  std::string_view stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.stream); }
};

struct Statistic {
  std::string_view key{};
  std::int64_t value = 0;
  static auto fields(auto& of) { return std::tie(of.key, of.value); }
};

struct StreamStatsAnswer {
  static constexpr Key kKey = answer_to(Key::kStreamStats);
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::vector<Statistic> statistics{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.code, of.statistics); }
};

// ---- super streams ----

struct CreateSuperStream {
  static constexpr Key kKey = Key::kCreateSuperStream;
  std::uint32_t correlation = 0;
  std::string_view name{};
  Names partitions{};
  Names binding_keys{};
  Properties arguments{};
  static auto fields(auto& of) {
    return std::tie(of.correlation, of.name, of.partitions, of.binding_keys, of.arguments);
  }
};

struct DeleteSuperStream {
  static constexpr Key kKey = Key::kDeleteSuperStream;
  std::uint32_t correlation = 0;
  std::string_view name{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.name); }
};

struct Route {
  static constexpr Key kKey = Key::kRoute;
  std::uint32_t correlation = 0;
  std::string_view routing_key{};
  std::string_view super_stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.routing_key, of.super_stream); }
};

using RouteAnswer = NamesAnswer<Key::kRoute>;

struct Partitions {
  static constexpr Key kKey = Key::kPartitions;
  std::uint32_t correlation = 0;
  std::string_view super_stream{};
  static auto fields(auto& of) { return std::tie(of.correlation, of.super_stream); }
};

using PartitionsAnswer = NamesAnswer<Key::kPartitions>;

}  // namespace coney::stream_protocol
