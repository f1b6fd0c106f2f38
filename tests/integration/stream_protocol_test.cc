// Connections of the stream protocol: their limits, their errors, and the turns of their consumers.

#include <gmock/gmock.h>

#include <atomic>
#include <list>

#include "tests/client/stream.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/integration/users.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

namespace streams = client::streams;
using StreamCode = streams::Code;
using StreamKey = streams::Key;

// A blocking client. What it sends is buffered until it waits, and other frames are kept meanwhile.
class StreamPeer {
 public:
  explicit StreamPeer(std::uint16_t port, streams::Options options = {})
      : socket_(port), protocol_(std::move(options)) {
    while (!protocol_.is_open() && !protocol_.refusal() && read_frame()) kept_.clear();
  }

  streams::Protocol* operator->() { return &protocol_; }
  streams::Frame await(StreamKey key) {
    for (;;) {
      const auto found = std::ranges::find(kept_, key, &streams::Frame::key);
      if (found != kept_.end()) {
        streams::Frame frame = std::move(*found);
        kept_.erase(found);
        return frame;
      }
      if (!read_frame()) throw std::runtime_error("the broker has closed the socket");
    }
  }
  // Returns the frames that have not been awaited.
  std::list<streams::Frame> await_end() {
    while (read_frame()) {
    }
    return std::exchange(kept_, {});
  }
  // Returns them when the broker has answered a later request.
  std::list<streams::Frame> others() {
    protocol_.statistics("s");
    await(StreamKey::kStreamStats);
    return std::exchange(kept_, {});
  }

  StreamCode create(std::string_view stream, const streams::Properties& arguments = {}) {
    protocol_.create(stream, arguments);
    return await(StreamKey::kCreate).code;
  }
  StreamCode declare(std::uint8_t id, std::string_view name = "") {
    protocol_.declare_publisher(id, "s", name);
    return await(StreamKey::kDeclarePublisher).code;
  }
  StreamCode subscribe(std::uint8_t id, const streams::Properties& properties = {}) {
    protocol_.subscribe(id, "s", {}, 1000, properties);
    return await(StreamKey::kSubscribe).code;
  }
  // The ids count from `first`.
  void publish(std::uint64_t first, const std::vector<std::string>& entries) {
    std::vector<streams::Published> published;
    published.reserve(entries.size());
    for (const std::string& entry : entries) published.push_back({first++, entry});
    protocol_.publish(0, published);
  }
  void await_confirms(std::size_t count) {
    while (count != 0) count -= await(StreamKey::kPublishConfirm).confirmed.size();
  }

 private:
  bool read_frame() {
    for (char part[16 << 10];;) {
      if (auto frame = protocol_.take_frame()) {
        kept_.push_back(std::move(*frame));
        return true;
      }
      if (!protocol_.output().empty()) socket_.send(std::exchange(protocol_.output(), {}));
      const std::size_t size = socket_.read(part);
      if (size == 0) return false;
      protocol_.receive({part, size});
    }
  }

  TcpStream socket_;
  streams::Protocol protocol_;
  std::list<streams::Frame> kept_;
};

class StreamProtocol : public testing::Test {
 protected:
  // The first call starts the broker with `config_`, and declares the stream "s".
  std::uint16_t port() {
    if (broker_) return broker_->port(1);
    config_.stream_listeners.tcp = {{"default", "127.0.0.1", 0}};
    config_.memory_high_watermark = {1000, std::nullopt};
    broker_.emplace(config_,
                    ResourceProbe{[this] { return used_memory_.load(); },
                                  [this](const std::filesystem::path&) { return free_.load(); }});
    amqp::Table arguments;
    arguments.set("x-queue-type", amqp::Value::text("stream"));
    old().declare("s", kDurable, arguments);
    return broker_->port(1);
  }
  Client old() { return Client(broker_->port()); }
  void set_alarms(bool of_memory, bool of_disk) {
    used_memory_ = of_memory ? 2000 : 0;
    free_ = of_disk ? 0 : UINT64_MAX;
    broker_->server().check_alarms();
  }

  const std::string message_ = streams::plain_entry("message");
  const streams::Properties group_{{"single-active-consumer", "true"}, {"name", "group"}};
  TemporaryDirectory directory_;
  Config config_ = broker_config(directory_ / "data");

 private:
  std::atomic<std::uint64_t> used_memory_ = 0, free_ = UINT64_MAX;
  std::optional<LocalBroker> broker_;
};

TEST_F(StreamProtocol, RefusesLoginsVhostsAndConnectionsBeyondTheLimit) {
  config_.stream.max_connections = 1;
  EXPECT_EQ(StreamPeer(port(), {.password = "wrong"})->refusal(),
            StreamCode::kAuthenticationFailure);
  EXPECT_EQ(StreamPeer(port(), {.vhost = "absent"})->refusal(),
            StreamCode::kVirtualHostAccessFailure);
  std::optional<StreamPeer> first(port());
  EXPECT_TRUE((*first)->is_open());
  EXPECT_EQ(StreamPeer(port())->refusal(), StreamCode::kVirtualHostAccessFailure);
  first.reset();
  EXPECT_TRUE(becomes_true([this] { return StreamPeer(port())->is_open(); }));
}

TEST_F(StreamProtocol, ClosesOnlyTheConnectionOfABadFrame) {
  using namespace std::string_literals;
  StreamPeer bystander(port());
  const std::pair<std::string, StreamCode> cases[] = {
      {"\0\0\0\4\0\x63\0\1"s, StreamCode::kUnknownFrame},
      {"\0\0\0\0"s, StreamCode::kUnknownFrame},
      {"\0\0\0\x0a\0\x0e\0\1\0\0\0\1\0\5"s, StreamCode::kUnknownFrame},
      {"\0\0\0\x0a\0\2\0\1\0\0\0\0\1\0"s, StreamCode::kUnknownFrame},
      {"\0\x10\0\1"s, StreamCode::kFrameTooLarge}};
  for (const auto& [bytes, code] : cases) {
    StreamPeer peer(port());
    peer->output() += bytes;
    EXPECT_EQ(peer.await(StreamKey::kClose).code, code);
    EXPECT_TRUE(peer.await_end().empty());
  }
  EXPECT_EQ(bystander.declare(0), StreamCode::kOk);
}

TEST_F(StreamProtocol, RefusesAnOversizedEntryWithTheRestOfItsFrame) {
  config_.max_message_size = 100;
  StreamPeer peer(port());
  peer.declare(0, "writer");
  const std::vector<std::string> zeros(2, std::string(100, '\0'));
  for (const std::string& large : {streams::plain_entry(std::string(101, 'm')),
                                   streams::batch_entry(zeros, streams::Compression::kGzip)}) {
    peer.publish(1, {message_, large, message_});
    EXPECT_THAT(peer.await(StreamKey::kPublishError).refused,
                testing::ElementsAre(std::pair(2, StreamCode::kPreconditionFailed),
                                     std::pair(3, StreamCode::kPreconditionFailed)));
    EXPECT_THAT(peer.await(StreamKey::kPublishConfirm).confirmed, testing::ElementsAre(1));
  }
  peer.publish(4, {message_});
  peer.await_confirms(1);
  EXPECT_EQ(old().counts("s").messages, 2U);
}

TEST_F(StreamProtocol, KeepsToSmallFramesAndFewCredits) {
  config_.stream.initial_credits = 4;
  config_.stream.credits_for_unblocking = 2;
  StreamPeer peer(port(), {.frame_max = 200});
  peer.declare(0);
  for (std::uint64_t frame = 0; frame != 20; ++frame)
    peer.publish(5 * frame, std::vector(5, message_));
  peer.subscribe(0);
  for (std::uint64_t next = 0; next != 100;) {
    const streams::Frame frame = peer.await(StreamKey::kDeliver);
    EXPECT_LE(frame.size, 200U);
    ASSERT_EQ(frame.chunk.first_offset, next);
    next += frame.chunk.records;
  }
  for (std::size_t confirmed = 0; confirmed != 100;) {
    const streams::Frame frame = peer.await(StreamKey::kPublishConfirm);
    EXPECT_LE(frame.size, 200U);
    confirmed += frame.confirmed.size();
  }
}

TEST_F(StreamProtocol, GoesOnWhenASlowReaderHasRoomAgain) {
  StreamPeer peer(port());
  peer.declare(0);
  constexpr std::uint64_t kMessages = 16, kReaders = 8;
  for (std::uint64_t id = 0; id != kMessages; ++id)
    peer.publish(id, {streams::plain_entry(std::string(100'000, 'm'))});
  peer.await_confirms(kMessages);
  for (std::uint8_t id = 0; id != kReaders; ++id) peer->subscribe(id, "s", {}, 100);
  std::vector<std::uint64_t> next(kReaders);
  while (std::ranges::count(next, kMessages) != kReaders) {
    const streams::Frame frame = peer.await(StreamKey::kDeliver);
    ASSERT_EQ(frame.chunk.first_offset, next.at(frame.id));
    next[frame.id] += frame.chunk.records;
  }
}

TEST_F(StreamProtocol, StoresTheLastOfManyOffsetsBeforeAQueryOrAClose) {
  StreamPeer peer(port());
  for (std::uint64_t offset = 0; offset != 100; ++offset) peer->store_offset("n", "s", offset);
  peer->query_offset("n", "s");
  EXPECT_EQ(peer.await(StreamKey::kQueryOffset).value, 99U);
  for (std::uint64_t offset = 0; offset != 10; ++offset) peer->store_offset("n", "s", offset);
  peer->close();
  peer.await(StreamKey::kClose);
  StreamPeer later(port());
  later->query_offset("n", "s");
  EXPECT_EQ(later.await(StreamKey::kQueryOffset).value, 9U);
}

TEST_F(StreamProtocol, TellsAnIdlePublisherThatItsStreamIsDeleted) {
  StreamPeer peer(port());
  peer.declare(0);
  old().delete_queue("s");
  EXPECT_EQ(peer.await(StreamKey::kMetadataUpdate).text, "s");
  peer.create("s");
  peer.publish(1, {message_});
  EXPECT_THAT(peer.await(StreamKey::kPublishError).refused,
              testing::ElementsAre(std::pair(1, StreamCode::kPublisherDoesNotExist)));
  EXPECT_TRUE(peer.others().empty());
}

TEST_F(StreamProtocol, PassesOverASilentConsumerUntilItAnswers) {
  config_.stream.hand_over_timeout = std::chrono::milliseconds(500);
  StreamPeer silent(port()), other(port());
  silent.subscribe(0, group_);
  const streams::Frame begin = silent.await(StreamKey::kConsumerUpdate);
  other.subscribe(0, group_);
  const streams::Frame taken_over = other.await(StreamKey::kConsumerUpdate);
  EXPECT_TRUE(begin.is_active && taken_over.is_active);
  other->answer_consumer_update(taken_over.correlation, {});
  other.declare(0);
  other.publish(0, {message_});
  EXPECT_EQ(other.await(StreamKey::kDeliver).chunk.records, 1U);

  silent->answer_consumer_update(begin.correlation, {});
  const streams::Frame stop = silent.await(StreamKey::kConsumerUpdate);
  EXPECT_FALSE(stop.is_active);
  silent->answer_consumer_update(stop.correlation, {streams::Start::Kind::kNone});
  EXPECT_TRUE(silent.others().empty());
  other->unsubscribe(0);
  other.await(StreamKey::kUnsubscribe);
  EXPECT_TRUE(silent.await(StreamKey::kConsumerUpdate).is_active);
}

TEST_F(StreamProtocol, PublishesInAMemoryAlarmButNotInADiskAlarm) {
  StreamPeer peer(port()), other(port());
  peer.declare(0);
  set_alarms(true, false);
  for (std::uint64_t id = 0; id != 3; ++id)
    peer.publish(id, {streams::plain_entry(std::string(40'000, 'm'))});
  peer.await_confirms(3);
  set_alarms(false, true);
  EXPECT_TRUE(becomes_true([&peer] {
    const bool is_refused = peer.declare(1) == StreamCode::kPreconditionFailed;
    peer->delete_publisher(1);
    peer.await(StreamKey::kDeletePublisher);
    return is_refused;
  }));
  peer->statistics("s");
  peer.publish(3, {message_});
  peer.await(StreamKey::kStreamStats);
  other->store_offset("n", "s", 7);
  other->query_offset("n", "s");
  EXPECT_EQ(other.await(StreamKey::kQueryOffset).value, 7U);
  EXPECT_EQ(old().counts("s").messages, 3U);
  set_alarms(false, false);
  peer.await_confirms(1);
}

TEST_F(StreamProtocol, RenewsASecretOnlyForTheSameUser) {
  using namespace std::string_literals;
  config_.load_definitions = users_file(directory_ / "users.json");
  const auto renew = [](StreamPeer& peer, const std::string& response) {
    peer->request(StreamKey::kSaslAuthenticate, "\0\5PLAIN"s + streams::plain_entry(response));
    return static_cast<int>(peer.await(StreamKey::kSaslAuthenticate).code);
  };
  constexpr int kOk = 1, kAuthenticationFailure = 8, kCannotChangeUser = 21;
  for (const auto& [response, code] : {std::pair("\0alice\0wrong"s, kAuthenticationFailure),
                                       std::pair("\0guest\0guest"s, kCannotChangeUser)}) {
    StreamPeer peer(port(), {.user = "alice", .password = "secret"});
    EXPECT_EQ(renew(peer, "\0alice\0secret"s), kOk);
    EXPECT_EQ(peer.create("other"), StreamCode::kAccessRefused);
    EXPECT_EQ(renew(peer, response), code);
    EXPECT_TRUE(peer.await_end().empty());
  }
}

TEST_F(StreamProtocol, CreatesNothingOfASuperStreamThatItRefuses) {
  config_.stream.max_super_stream_partitions = 2;
  StreamPeer peer(port());
  using Names = std::vector<std::string>;
  const auto create = [&peer](const Names& partitions, const Names& keys,
                              const streams::Properties& arguments = {}) {
    peer->create_super_stream("all", partitions, keys, arguments);
    return peer.await(StreamKey::kCreateSuperStream).code;
  };
  EXPECT_EQ(create({"a", "b", "c"}, {"0", "1", "2"}), StreamCode::kPreconditionFailed);
  EXPECT_EQ(create({"a", "a"}, {"0", "1"}), StreamCode::kPreconditionFailed);
  EXPECT_EQ(create({"a", "b"}, {"0"}), StreamCode::kPreconditionFailed);
  EXPECT_EQ(create({"a", "amq.b"}, {"0", "1"}), StreamCode::kPreconditionFailed);
  EXPECT_EQ(create({"a"}, {"0"}, {{"max-length-bytes", "1x"}}), StreamCode::kPreconditionFailed);
  EXPECT_EQ(create({"a", "s"}, {"0", "1"}), StreamCode::kStreamAlreadyExists);
  EXPECT_FALSE(old().queue_exists("a") || old().exchange_exists("all"));
  EXPECT_EQ(create({"b", "a"}, {"z", "y"}), StreamCode::kOk);
  peer->partitions("all");
  EXPECT_THAT(peer.await(StreamKey::kPartitions).names, testing::ElementsAre("b", "a"));
}

}  // namespace
}  // namespace coney::test
