#pragma once
// The client's side of a connection of the stream protocol, without I/O. It shares no code with the
// broker's codec. It goes through the handshake and answers a Close by itself; the caller handles
// all other frames. A malformed frame or chunk is thrown as std::runtime_error.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coney::client::streams {

enum class Key : std::uint16_t {
  kDeclarePublisher = 1,
  kPublish,
  kPublishConfirm,
  kPublishError,
  kQueryPublisherSequence,
  kDeletePublisher,
  kSubscribe,
  kDeliver,
  kCredit,
  kStoreOffset,
  kQueryOffset,
  kUnsubscribe,
  kCreate,
  kDelete,
  kMetadata,
  kMetadataUpdate,
  kPeerProperties,
  kSaslHandshake,
  kSaslAuthenticate,
  kTune,
  kOpen,
  kClose,
  kHeartbeat,
  kRoute,
  kPartitions,
  kConsumerUpdate,
  kExchangeCommandVersions,
  kStreamStats,
  kCreateSuperStream,
  kDeleteSuperStream,
  kResolveOffsetSpec,
};

enum class Code : std::uint16_t {
  kOk = 1,
  kStreamDoesNotExist,
  kSubscriptionIdAlreadyExists,
  kSubscriptionIdDoesNotExist,
  kStreamAlreadyExists,
  kStreamNotAvailable,
  kSaslMechanismNotSupported,
  kAuthenticationFailure,
  kSaslError,
  kSaslChallenge,
  kAuthenticationFailureLoopback,
  kVirtualHostAccessFailure,
  kUnknownFrame,
  kFrameTooLarge,
  kInternalError,
  kAccessRefused,
  kPreconditionFailed,
  kPublisherDoesNotExist,
  kNoOffset,
};

using Properties = std::map<std::string, std::string>;

struct Start {
  // Only the answer to a ConsumerUpdate may have kNone.
  enum class Kind : std::uint8_t { kNone, kFirst, kLast, kNext, kOffset, kTime };

  Kind kind = Kind::kFirst;
  std::uint64_t value = 0;  // An offset, or milliseconds since 1970.
};

// ---- entries ----

enum class Compression : std::uint8_t { kNone, kGzip };

std::string plain_entry(std::string_view message);
std::string batch_entry(std::span<const std::string> messages,
                        Compression compression = Compression::kNone);
// Unpacks whole entries. Throws for a compression that this client does not know.
std::vector<std::string> messages_in(std::string_view entries);

struct Published {
  std::uint64_t id = 0;
  std::string entry;
  std::optional<std::string> filter_value{};
};

// ---- frames from the server ----

// Its counts, its length and its checksum have been checked.
struct Chunk {
  std::uint64_t first_offset = 0;
  std::uint64_t time = 0;  // Milliseconds since 1970.
  std::uint32_t records = 0;
  std::string entries{};
  std::optional<std::uint64_t> committed_chunk{};  // Only version 2 of Deliver has it.

  std::vector<std::string> messages() const { return messages_in(entries); }
};

struct Endpoint {
  std::string host;
  std::uint32_t port = 0;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

struct Placement {
  Code code = Code::kOk;
  std::optional<Endpoint> leader{};
  std::vector<Endpoint> replicas{};
};

// Fields that its command does not have keep their defaults.
struct Frame {
  Key key{};
  bool is_answer = false;
  std::size_t size = 0;  // With the four bytes of the size.
  std::uint32_t correlation = 0;
  Code code = Code::kOk;
  std::uint8_t id = 0;      // Of the publisher or the subscription.
  std::uint64_t value = 0;  // A publishing id, an offset, or the frame size of a Tune.
  bool is_active = false;   // Of a ConsumerUpdate.
  std::string text{};       // The stream of a MetadataUpdate, or the reason of a Close.
  std::vector<std::uint64_t> confirmed{};
  std::vector<std::pair<std::uint64_t, Code>> refused{};
  Chunk chunk{};
  std::vector<std::string> names{};  // Mechanisms, partitions or routes.
  Properties properties{};           // Of the answers to PeerProperties and Open.
  std::map<std::string, std::int64_t> statistics{};
  std::map<std::string, Placement> placements{};                      // By stream.
  std::map<Key, std::pair<std::uint16_t, std::uint16_t>> versions{};  // The lowest and highest.
};

struct Options {
  std::string user = "guest", password = "guest", vhost = "/";
  Properties properties{};
  std::optional<std::uint32_t> frame_max{};  // By default that of the server.
  std::uint32_t heartbeat_seconds = 0;       // The caller has to send the heartbeats.
};

class Protocol {
 public:
  // PeerProperties is the first output.
  explicit Protocol(Options options = {});

  bool is_open() const { return is_open_; }
  // The code of the answer that has ended the handshake early.
  std::optional<Code> refusal() const { return refusal_; }
  // As it was agreed; 0 is no limit.
  std::uint32_t frame_max() const { return frame_max_; }

  // ---- to the server ----
  // The bytes that are to be sent. The caller erases those that it has sent.
  std::string& output() { return output_; }
  // Sends any frame. `key` has the bit 0x8000 in an answer.
  void send(std::uint16_t key, std::string_view fields, std::uint16_t version = 1);
  // Uses version 2 if an entry has a filter value.
  void publish(std::uint8_t publisher, std::span<const Published> entries);
  void credit(std::uint8_t subscription, std::uint16_t chunks);
  void store_offset(std::string_view name, std::string_view stream, std::uint64_t offset);
  void answer_consumer_update(std::uint32_t correlation, Start start);
  void heartbeat();

  // Each of these returns the correlation id that its answer will have.
  std::uint32_t request(Key key, std::string_view fields);
  std::uint32_t create(std::string_view stream, const Properties& arguments = {});
  std::uint32_t delete_stream(std::string_view stream);
  std::uint32_t create_super_stream(std::string_view name, std::span<const std::string> partitions,
                                    std::span<const std::string> binding_keys,
                                    const Properties& arguments = {});
  std::uint32_t delete_super_stream(std::string_view name);
  std::uint32_t partitions(std::string_view super_stream);
  std::uint32_t route(std::string_view routing_key, std::string_view super_stream);
  std::uint32_t metadata(std::span<const std::string> streams);
  std::uint32_t statistics(std::string_view stream);
  std::uint32_t declare_publisher(std::uint8_t publisher, std::string_view stream,
                                  std::string_view name = "");
  std::uint32_t delete_publisher(std::uint8_t publisher);
  std::uint32_t query_publishing_id(std::string_view name, std::string_view stream);
  std::uint32_t subscribe(std::uint8_t subscription, std::string_view stream, Start start,
                          std::uint16_t credit, const Properties& properties = {});
  std::uint32_t unsubscribe(std::uint8_t subscription);
  std::uint32_t query_offset(std::string_view name, std::string_view stream);
  std::uint32_t resolve_offset(std::string_view stream, Start start);
  // Offers version 2 of Deliver.
  std::uint32_t exchange_versions();
  std::uint32_t close();

  // ---- from the server ----
  void receive(std::string_view bytes);
  // Returns nullopt if no whole frame has come. The frames of the handshake are returned, too.
  std::optional<Frame> take_frame();

 private:
  void go_on_with_handshake(const Frame& answer);
  void tune(std::uint32_t offered_frame_max);

  const Options options_;
  std::string input_, output_;
  std::size_t taken_ = 0;  // Of the input.
  std::uint32_t last_correlation_ = 0, frame_max_ = 0;
  bool is_open_ = false;
  std::optional<Code> refusal_;
};

}  // namespace coney::client::streams
