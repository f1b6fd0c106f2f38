#include "tests/fuzz/harness/small_broker.h"

#include <sys/socket.h>

#include <atomic>
#include <future>
#include <thread>
#include <vector>

#include "broker/access/login/logins.h"
#include "broker/client/connection_limits.h"
#include "broker/config/live_settings.h"
#include "broker/protocols/amqp091/make_connection.h"
#include "broker/protocols/mqtt/make_mqtt_connection.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/protocols/stomp/make_stomp_connection.h"
#include "broker/protocols/stream/make_stream_connection.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_queues.h"
#include "broker/topology/topology.h"
#include "tests/fuzz/check.h"
#include "tests/fuzz/harness/depth_meter.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::fuzz {
namespace {

using amqp::fuzz::check;
using Done = std::function<void()>;

constexpr std::uint8_t kShards = 2;

Config small_config() {
  Config config;
  config.node_name = config.cluster_name = "rabbit@fuzz";
  config.loopback_users.clear();  // A socket pair has no address.
  config.auth_mechanisms = {"PLAIN", "AMQPLAIN", "EXTERNAL", "ANONYMOUS", "RABBIT-CR-DEMO"};
  config.anonymous_user = config.anonymous_password = "guest";
  config.max_message_size = 1 << 20;
  config.consumer_max_per_channel = 4;
  config.mqtt.is_on = true;
  config.stream.max_unpacked_batch_size = config.max_message_size;
  return config;
}

// Calls `start`, and returns when some thread has called the function that `start` is given.
void await_call(const std::function<void(Done)>& start) {
  const auto called = std::make_shared<std::promise<void>>();
  const std::future<void> future = called->get_future();
  start([called] { called->set_value(); });
  check(future.wait_for(kPatience) == std::future_status::ready, "the broker's threads go on");
}

}  // namespace

class SmallBroker::Node final : private TopologySink {
 public:
  Node() {
    make_context();
    for (std::uint8_t n = 0; n != kShards; ++n) {
      shards_.push_back(std::make_unique<Shard>(ShardId{n}, context_));
      context_.shards.push_back(shards_.back().get());
    }
    mqtt_ = std::make_unique<MqttService>(shards_);
    context_.protocol_services.emplace_back(mqtt_.get());
    open_storage();
    check(!topology_.create_defaults(context_.config.defaults), "the defaults are created");
    topology_.start();
    for (const auto& shard : shards_) shard->start();
    await_call([this](const Done& done) { create_vhost(kLastingVhost, done); });
  }

  ~Node() override {
    for (const auto& shard : shards_) shard->deliver_mail(ShutDownMail{});
    for (const auto& shard : shards_) shard->join();
    topology_.stop();
  }

  void accept(Port port, std::size_t shard, int socket) {
    shards_[shard]->connections().hand_over({socket, static_cast<std::uint32_t>(port)});
  }

  bool catch_up() {
    constexpr unsigned kVisits = 3 * kShards;
    const std::uint64_t before = work_;
    await_call([this](const Done& done) {
      shards_.front()->deliver_task(
          [this, done] { visit(0, kVisits, [this, done] { execute(CatchUp{}, done); }); });
    });
    return work_ != before;
  }

  // Each step starts the next one, because waking this thread in between takes as long as a step.
  Depth reset() {
    await_no_clients();
    await_call([this](const Done& done) {
      const Done create = [this, done] { create_vhost("/", done); };
      const Done close = [this, create] { close_books(0, create); };
      // The queues are retired after the answer.
      execute(DeleteVhost{"/"}, [this, close] { execute(CatchUp{}, close); });
    });
    return meter_.take_run();
  }

 private:
  void make_context() {
    context_.node_name = context_.config.node_name;
    context_.topology = &topology_;
    context_.limits = &limits_;
    context_.live = &live_;
    context_.logins = &logins_;
    context_.stats = &meter_;
    context_.refused_login_delay = {};
    // They are in the order of Port.
    context_.listeners.push_back({"neighbour", make_connection});
    for (const auto make :
         {make_connection, make_mqtt_connection, make_stomp_connection, make_stream_connection}) {
      const auto make_client = [this, make](Shard& shard, ConnectionId id, auto transport,
                                            const auto&... names) {
        meter_.add_client(id);
        return make(shard, id, std::move(transport), names...);
      };
      context_.listeners.push_back({"fuzzed", make_client});
    }
  }

  // The files are small, because a crash leaves them behind.
  void open_storage() {
    const StorageOptions options{
        .log_file_bytes = 1 << 20, .segment_bytes = 1 << 20, .reserve_bytes = 2 << 20};
    const auto directory = DataDirectory::open(directory_.path());
    check(directory.has_value(), "the data directory is opened");
    std::vector<ShardStorage*> storages;
    storages.reserve(kShards);
    for (const auto& shard : shards_) storages.push_back(&shard->storage());
    auto storage = NodeStorage::open(options, *directory, storages, {}, StoredQueueId{1});
    check(storage.has_value() && (*storage)->start(*directory).has_value(), "the storage starts");
    storage_ = std::move(*storage);
  }

  void execute(TopologyCommand command, const Done& done) {
    topology_.submit(std::move(command), [done](const TopologyAnswer& answer) {
      check(!answer.error && !answer.refused, "the topology executes the harness's commands");
      done();
    });
  }

  void create_vhost(std::string_view name, const Done& done) {
    execute(PutVhost{.name = std::string(name), .creator = context_.config.defaults.user}, done);
  }

  // Goes from shard to shard behind their mail. On its last visit to a shard, it also waits for the
  // log if that shard has written to it.
  void visit(std::size_t index, unsigned visits, const Done& done) {
    if (visits == 0) return done();
    Shard& shard = *shards_[index];
    const auto go_on = [this, &shard, next = (index + 1) % kShards, visits, done](bool = true) {
      shard.post(shards_[next]->id(),
                 TaskMail{[this, next, visits, done] { visit(next, visits - 1, done); }});
    };
    if (visits > kShards || shard.storage().turn() == synced_batches_[index]) return go_on();
    synced_batches_[index] = shard.storage().turn() + 1;
    ++work_;
    shard.storage().call_when(Durability::kFsync, go_on);
  }

  // The connections of the lasting vhost, and also its queues.
  static unsigned lasting_on(const Shard& shard) {
    return index_of(shard.id()) == kNeighbourShard ? 1 : 0;
  }

  void await_no_clients() {
    const auto deadline = std::chrono::steady_clock::now() + kPatience;
    for (const auto& shard : shards_) {
      for (unsigned tries = 0; shard->connections().count() > lasting_on(*shard); ++tries) {
        check(std::chrono::steady_clock::now() < deadline, "a closed connection is destroyed");
        if (tries > 3) std::this_thread::sleep_for(std::chrono::milliseconds(1));
        await_call([&shard](const Done& done) { shard->deliver_task(done); });
      }
    }
  }

  // Has each shard from this one on tell its statistics and count its queues.
  void close_books(std::size_t index, const Done& done) {
    if (index == kShards) return done();
    Shard& shard = *shards_[index];
    shard.deliver_mail(TellStatsMail{[this, &shard, index, done] {
      unsigned queues = 0;
      shard.queues().visit_queues([&queues](StoredQueue&) { ++queues; });
      check(queues == lasting_on(shard), "the queues of a deleted vhost are destroyed");
      close_books(index + 1, done);
    }});
  }

  // ---- TopologySink ----
  void send(ShardId to, Mail&& mail) {
    shards_[index_of(to)]->deliver_mail(std::move(mail));
    ++work_;
  }
  void publish(const CatalogUpdatePtr& update) override {
    for (const Change& change : update->changes) {
      const auto* queue = std::get_if<QueuePut>(&change);
      if (queue && queue->record->name != kNeighbourQueue) meter_.note_declaration();
    }
    for (const auto& shard : shards_) send(shard->id(), ChangesMail{update});
  }
  void answer(ConnectionId to, TopologyAnswer answer) override {
    send(to.shard, TopologyAnswerMail{to, std::move(answer)});
  }
  void retire(QueueId queue) override { send(queue.shard, QueueRetiredMail{queue}); }

  const TemporaryDirectory directory_{memory_directory()};
  ServerContext context_{.config = small_config()};
  ConnectionLimits limits_;
  LiveSettings live_{context_.config};
  Logins logins_;
  DepthMeter meter_;
  std::atomic<std::uint64_t> work_{0};                   // Of the topology and the log.
  std::array<std::uint64_t, kShards> synced_batches_{};  // Each belongs to its shard.
  // These are in the order of NodeParts.
  std::unique_ptr<MqttService> mqtt_;
  std::vector<std::unique_ptr<Shard>> shards_;
  Topology topology_{nullptr, kShards, *this};
  std::unique_ptr<NodeStorage> storage_;
};

SmallBroker::SmallBroker() : node_(std::make_unique<Node>()) {}

SmallBroker::~SmallBroker() = default;

FileDescriptor SmallBroker::connect(Port port, std::size_t shard) {
  std::array<int, 2> ends{};
  const int type = SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK;
  check(::socketpair(AF_UNIX, type, 0, ends.data()) == 0, "a socket pair is created");
  node_->accept(port, shard, ends[0]);
  return FileDescriptor(ends[1]);
}

bool SmallBroker::catch_up() {
  return node_->catch_up();
}

Depth SmallBroker::reset() {
  return node_->reset();
}

}  // namespace coney::fuzz
