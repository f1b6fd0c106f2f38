#include "broker/cluster/mesh.h"

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cassert>
#include <mutex>
#include <random>
#include <thread>
#include <utility>

#include "broker/base/early_mail.h"
#include "broker/base/log/log.h"
#include "broker/cluster/listen.h"
#include "broker/cluster/name_lookups.h"
#include "broker/cluster/old_nodes.h"
#include "broker/cluster/spread_lane.h"
#include "broker/cluster/tunnels.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using log::Category;
using namespace std::chrono_literals;

constexpr auto kTick = 250ms;
constexpr auto kDialAgain = 2s;  // Applies once the peer has accepted a connection.
constexpr std::size_t kMostCalls = 8;
constexpr std::size_t kLanes = 2;
constexpr std::size_t kNumbers = 256;

// Whether encrypting and sending the messages costs about as little as waking another thread.
bool are_small(const std::vector<Parcel>& messages) {
  constexpr std::size_t kSmall = 4096;
  std::size_t bytes = 0;
  for (const Parcel& message : messages) {
    for (const Payload& piece : message) {
      bytes += piece->size();
      if (bytes > kSmall) return false;
    }
  }
  return true;
}

}  // namespace

class Mesh::Impl final : public LinkOwner {
 public:
  Impl(const NodeIdentity& self, LinkSettings place, MeshEvents& events)
      : identity_(self), place_(std::move(place)), events_(events), peers_(kNumbers) {}

  void set_nodes(std::vector<NodeRecord> nodes);
  std::optional<std::string> start(unsigned shards);
  void stop();
  void send(NodeNumber to, Lane lane, std::vector<Parcel> messages,
            std::optional<std::uint64_t> losses);

  bool admits_old_handshake(const LinkGreeting& greeting) override;
  bool link_opened(const std::shared_ptr<Link>& link) override;
  void link_closed(Link& link, const std::string& reason) override;
  void link_received(Link& link, Payload message) override;
  bool link_may_read(Link& link) override { return link.peer().lane < kFirstSpreadLane; }

 private:
  struct Peer {
    NodeRecord record;  // An empty name means that there is no such node.
    std::uint64_t session = 0;
    std::array<std::shared_ptr<Link>, kLanes> links;
    // If it is set, the second of the links carries only the tunnels of other nodes.
    std::shared_ptr<SpreadLane> spread;
    tcp::endpoint dialled;
    std::chrono::steady_clock::time_point next_dial{};
    std::deque<std::shared_ptr<tcp::socket>> calls;  // Pending connection attempts.
    bool resolves = false;
    bool connected = false;
    std::uint64_t losses = 0;  // How many direct links have ended.
    std::string last_trouble;  // Each failure is logged only once in a row.
  };
  // Other threads reach a connected node's spread lane here, without the mesh's thread.
  struct Way {
    std::mutex mutex;
    std::shared_ptr<SpreadLane> lane;
    std::uint64_t losses = 0;
  };
  struct Outgoing {
    NodeNumber to{};
    Lane lane{};
    std::vector<Parcel> messages;
    std::optional<std::uint64_t> losses;
  };

  NodeNumber self() const { return node_of(identity_.member); }
  const std::string& name(NodeNumber node) { return peer(node).record.name; }
  Peer& peer(NodeNumber node) { return peers_[static_cast<std::size_t>(node)]; }
  void accept();
  void dial(NodeNumber node);
  void dial(NodeNumber node, const std::vector<tcp::endpoint>& places, Lane lane);
  void answered(NodeNumber node, tcp::socket socket, Lane lane);
  void dial_spread(NodeNumber node);
  std::shared_ptr<SpreadLane> make_spread(const LinkGreeting& greeting);
  void complete(NodeNumber node);
  void tick_spread(NodeNumber node);
  void update_way(NodeNumber node);
  static void hang_up(Peer& other, std::size_t kept);
  void trouble(NodeNumber node, const std::string& what);
  void drop(NodeNumber node, const std::string& reason);
  void tick();
  void renew_certificates();
  void take(NodeNumber node, Lane lane, Payload message);
  void hand_out();
  LinkGreeting greeting(Lane lane, std::uint64_t session) const {
    return {.lane = static_cast<std::uint64_t>(lane),
            .member = identity_.member,
            .incarnation = identity_.incarnation,
            .session = session,
            .shards = shards_};
  }

  const NodeIdentity identity_;
  const LinkSettings place_;
  MeshEvents& events_;
  unsigned shards_ = 0;
  std::vector<std::unique_ptr<LinkThread>> threads_;
  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  bool accepts_ = false;
  NameLookups lookups_{context_};
  asio::steady_timer timer_{context_};
  OldNodes old_nodes_{context_, lookups_, place_};
  std::vector<Peer> peers_;  // Indexed by node number.
  std::array<Way, kNumbers> ways_;
  // Links that are not authenticated yet, or carry a JoinRequest.
  std::vector<std::shared_ptr<Link>> strangers_;
  // Messages that a node has sent before both of its connections were open.
  EarlyMail<NodeNumber, std::pair<Lane, Payload>> early_;
  std::mt19937_64 random_{std::random_device()()};
  std::optional<Tunnels> tunnels_;  // From start() on.
  std::string last_stranger_;       // Why the last unauthenticated link was closed.
  unsigned ticks_ = 0;
  std::thread thread_;
  bool runs_ = false;  // From start() to stop(). Guarded by loop_mutex().

  std::mutex mutex_;
  std::vector<Outgoing> outgoing_;  // guarded by mutex_
};

std::optional<std::string> Mesh::Impl::start(unsigned shards) {
  shards_ = shards;
  const auto send_directly = [this](NodeNumber to, Lane lane, Parcel message) {
    if (!peer(to).connected) return;
    Link& link = *peer(to).links[static_cast<std::size_t>(lane)];
    link.add(std::move(message));
    link.write();
  };
  tunnels_.emplace(greeting(Lane::kAgreement, random_()), send_directly, events_);
  if (auto failure = listen_for_links(acceptor_, place_.listen_host, place_.port)) return failure;
  const std::lock_guard lock(loop_mutex());
  for (std::size_t n = 0; n != spread_for(shards); ++n)
    threads_.push_back(std::make_unique<LinkThread>(n));
  runs_ = true;
  tick();
  thread_ = std::thread([this] {
    name_this_thread("links");
    context_.run();
  });
  return std::nullopt;
}

void Mesh::Impl::stop() {
  context_.stop();
  if (thread_.joinable()) thread_.join();
  for (const auto& thread : threads_) thread->stop();
  const std::lock_guard lock(loop_mutex());
  runs_ = false;
}

// --- opening and closing links -------------------------------------------------------------------

void Mesh::Impl::accept() {
  accepts_ = true;
  acceptor_.async_accept(locked([this](const auto& error, tcp::socket socket) {
    accepts_ = false;
    if (error) return;  // tick() tries again; the process may be out of file descriptors.
    strangers_.push_back(std::make_shared<Link>(std::move(socket), *this, place_,
                                                greeting(Lane::kAgreement, 0), false));
    strangers_.back()->start();
    accept();
  }));
}

// The node with the lower number dials. It does so with each tick, because TCP would retry only
// after seconds.
void Mesh::Impl::dial(NodeNumber node) {
  assert(node > self() && !peer(node).connected);
  drop(node, "not all connections of the link were opened in time");
  if (std::exchange(peer(node).resolves, true)) return;
  lookups_.resolve(host_of(name(node)), place_.port_of(name(node)),
                   locked([this, node](const NameLookups::Found& found) {
                     peer(node).resolves = false;
                     if (found.error) return trouble(node, found.error.message());
                     if (peer(node).session == 0) dial(node, found.endpoints, Lane::kAgreement);
                   }));
}

// The first attempt that succeeds cancels the others, and then the second lane is dialled.
void Mesh::Impl::dial(NodeNumber node, const std::vector<tcp::endpoint>& places, Lane lane) {
  hang_up(peer(node), kMostCalls - 1);
  const auto socket = peer(node).calls.emplace_back(std::make_shared<tcp::socket>(context_));
  const auto connected = [=, this](const auto& error, const tcp::endpoint& place) {
    if (std::erase(peer(node).calls, socket) == 0) return;
    if (error == asio::error::connection_refused) events_.ended(node);
    if (error)
      return lane == Lane::kAgreement ? trouble(node, error.message())
                                      : drop(node, error.message());
    peer(node).dialled = place;
    answered(node, std::move(*socket), lane);
    if (lane == Lane::kAgreement) dial(node, places, Lane::kMessages);
  };
  asio::async_connect(*socket, places, locked(connected));
}

void Mesh::Impl::answered(NodeNumber node, tcp::socket socket, Lane lane) {
  assert(node > self() && !peer(node).connected);
  Peer& other = peer(node);
  hang_up(other, 0);
  if (lane == Lane::kAgreement) other.session = random_();
  other.next_dial = std::chrono::steady_clock::now() + kDialAgain;
  strangers_.push_back(std::make_shared<Link>(std::move(socket), *this, place_,
                                              greeting(lane, other.session), true));
  strangers_.back()->start();
}

void Mesh::Impl::dial_spread(NodeNumber node) {
  Peer& other = peer(node);
  other.next_dial = std::chrono::steady_clock::now() + kDialAgain;
  for (std::size_t n = 0; n != other.spread->width(); ++n) {
    const auto socket = other.calls.emplace_back(std::make_shared<tcp::socket>(context_));
    const auto connected = [=, this](const auto& error) {
      if (std::erase(peer(node).calls, socket) == 0) return;
      if (error) return drop(node, error.message());
      LinkGreeting own = greeting(Lane::kMessages, peer(node).session);
      own.lane = kFirstSpreadLane + n;
      strangers_.push_back(std::make_shared<Link>(std::move(*socket), *this, place_, own, true));
      strangers_.back()->start();
    };
    socket->async_connect(other.dialled, locked(connected));
  }
}

std::shared_ptr<SpreadLane> Mesh::Impl::make_spread(const LinkGreeting& greeting) {
  const std::size_t width = std::min(threads_.size(), spread_for(greeting.shards));
  if (width == 0 || greeting.version < link_version::kSpreadLanes) return nullptr;
  const auto deliver = [this, node = node_of(greeting.member)](Payload message) {
    events_.received(node, Lane::kMessages, std::move(message));
  };
  return std::make_shared<SpreadLane>(std::span(threads_).first(width), deliver);
}

// Cancels all connection attempts except the latest `kept`.
void Mesh::Impl::hang_up(Peer& other, std::size_t kept) {
  boost::system::error_code ignored;
  for (; other.calls.size() > kept; other.calls.pop_front()) other.calls.front()->close(ignored);
}

void Mesh::Impl::trouble(NodeNumber node, const std::string& what) {
  if (std::exchange(peer(node).last_trouble, what) == what) return;
  log::warning(Category::kDefault, "no link to node {}: {}", name(node), what);
}

bool Mesh::Impl::admits_old_handshake(const LinkGreeting& greeting) {
  if (greeting.lane == kJoinLane) return old_nodes_.any();
  const NodeRecord& node = peer(node_of(greeting.member)).record;
  return !node.name.empty() && node.member == greeting.member && old_nodes_.is_old(node);
}

bool Mesh::Impl::link_opened(const std::shared_ptr<Link>& link) {
  std::erase(strangers_, link);
  const LinkGreeting& greeting = link->peer();
  if (greeting.lane == kJoinLane) return void(strangers_.push_back(link)), true;
  const NodeNumber node = node_of(greeting.member);
  Peer& other = peer(node);
  const bool is_known = !other.record.name.empty() && other.record.member == greeting.member;
  if (!is_known || node == self()) return false;
  if (greeting.lane >= kFirstSpreadLane) {
    // The connection can move when its handlers have returned.
    asio::post(context_, locked([this, node] { complete(node); }));
    return other.session == greeting.session && other.spread && other.spread->add(link);
  }
  if (other.session != greeting.session) {
    if (node > self()) return false;  // This node has dialled again meanwhile.
    drop(node, "the peer has opened a new link");
    other.session = greeting.session;
  }
  other.links[greeting.lane] = link;
  if (!other.spread) other.spread = make_spread(greeting);
  if (other.spread && node > self() && other.links[0] && other.links[1]) dial_spread(node);
  complete(node);
  return true;
}

// The node is connected when all connections of its link are open.
void Mesh::Impl::complete(NodeNumber node) {
  Peer& other = peer(node);
  if (other.connected || !other.links[0] || !other.links[1]) return;
  if (const auto spread = other.spread; spread && !spread->complete()) return;
  const LinkGreeting greeting = other.links[0]->peer();
  other.connected = true;
  other.last_trouble.clear();
  log::info(Category::kDefault, "node {} is connected", name(node));
  old_nodes_.linked(greeting);
  tunnels_->linked(node, greeting);
  update_way(node);
  events_.connected(node, greeting);
  for (auto& [lane, message] : early_.take(node)) take(node, lane, std::move(message));
  tick_spread(node);
}

void Mesh::Impl::tick_spread(NodeNumber node) {
  const auto spread = peer(node).spread;
  if (!spread) return;
  if (const std::string failure = spread->tick(); !failure.empty()) return drop(node, failure);
  if (!peer(node).connected) return complete(node);
  spread->receiver().deliver_until(std::chrono::steady_clock::now() + kLongestSilence);
}

void Mesh::Impl::update_way(NodeNumber node) {
  Way& way = ways_[static_cast<std::size_t>(node)];
  const std::lock_guard lock(way.mutex);
  way.lane = peer(node).spread;
  way.losses = peer(node).losses + tunnels_->losses(node);
}

void Mesh::Impl::link_closed(Link& link, const std::string& reason) {
  std::erase_if(strangers_, [&link](const auto& each) { return each.get() == &link; });
  if (link.peer().lane == kJoinLane) return;
  const NodeNumber node = node_of(link.peer().member);
  if (name(node).empty()) {
    // A node that is still joining hangs up, or answers without a number. It is dialled again with
    // the next tick, before its messages take a tunnel that would soon be closed again.
    const auto dialled = std::ranges::find(peers_, link.dialled_session(), &Peer::session);
    if (dialled != peers_.end() && dialled->session != 0 && !dialled->connected) {
      drop(static_cast<NodeNumber>(dialled - peers_.begin()), reason);
    }
    // The peer retries, so log only once.
    if (std::exchange(last_stranger_, reason) == reason) return;
    return log::warning(Category::kDefault,
                        "a link between nodes was closed during its handshake: {}", reason);
  }
  if (peer(node).session != link.peer().session) return;
  const bool has_ended = peer(node).connected && link.was_closed_by_peer();
  drop(node, reason);
  if (has_ended) events_.ended(node);
}

void Mesh::Impl::drop(NodeNumber node, const std::string& reason) {
  Peer& other = peer(node);
  assert(other.session != 0 || !other.connected);
  if (std::exchange(other.session, 0) == 0) return;
  other.next_dial = {};
  hang_up(other, 0);
  early_.take(node);
  const bool was_connected = std::exchange(other.connected, false);
  for (auto& link : std::exchange(other.links, {})) {
    if (link) link->close(reason);
  }
  if (const auto spread = std::exchange(other.spread, nullptr)) spread->close(reason);
  update_way(node);
  if (!was_connected) return trouble(node, reason);
  log::warning(Category::kDefault, "node {} is gone: {}", name(node), reason);
  ++other.losses;
  events_.disconnected(node);
  tunnels_->unlinked(node);
}

void Mesh::Impl::tick() {
  if (!accepts_) accept();
  for (std::size_t number = 1; number < peers_.size(); ++number) {
    const auto node = static_cast<NodeNumber>(number);
    Peer& other = peers_[number];
    if (other.record.name.empty()) continue;
    const bool may_dial = std::chrono::steady_clock::now() >= other.next_dial;
    if (node > self() && !other.connected && may_dial) dial(node);
    for (const auto& link : std::array(other.links)) {
      if (link) link->tick();
    }
    tick_spread(node);
  }
  for (const auto& link : std::vector(strangers_)) link->tick();
  old_nodes_.tick();
  tunnels_->tick(std::chrono::steady_clock::now());
  renew_certificates();
  timer_.expires_after(kTick);
  timer_.async_wait(locked([this](const auto& error) {
    if (!error) tick();
  }));
}

void Mesh::Impl::renew_certificates() {
  constexpr unsigned kTicks = 12;
  if (!place_.certificates || ++ticks_ % kTicks != 0) return;
  const TlsReloadResult result = place_.certificates->reload_if_changed();
  if (result.outcome != TlsReload::kFailed) return;
  log::error(Category::kConnection, "cannot reload the certificates of the links between nodes: {}",
             result.reason);
}

void Mesh::Impl::set_nodes(std::vector<NodeRecord> nodes) {
  auto change = [this, nodes = std::move(nodes)]() mutable {
    std::vector<NodeRecord> records(kNumbers);
    for (NodeRecord& node : nodes) {
      const auto number = static_cast<std::size_t>(node.number);
      records[number] = std::move(node);
    }
    for (std::size_t number = 1; number != kNumbers; ++number) {
      Peer& other = peers_[number];
      if (other.record == records[number]) continue;
      drop(static_cast<NodeNumber>(number), "the peer is no longer a member of the cluster");
      old_nodes_.forget(static_cast<NodeNumber>(number));
      other.record = std::move(records[number]);
      tunnels_->set_node(static_cast<NodeNumber>(number), other.record);
    }
  };
  asio::post(context_, locked(std::move(change)));
}

// --- messages ------------------------------------------------------------------------------------

void Mesh::Impl::link_received(Link& link, Payload message) {
  const LinkGreeting& from = link.peer();
  if (from.lane == kJoinLane) {
    return events_.asked(std::string(*message),
                         [this, to = link.weak_from_this()](std::string text) {
                           asio::post(context_, locked([to, text = std::move(text)]() mutable {
                                        if (const auto asker = to.lock())
                                          asker->send(std::move(text));
                                      }));
                         });
  }
  const NodeNumber node = node_of(from.member);
  if (from.lane >= kFirstSpreadLane) {  // The message has come together with the handshake.
    return peer(node).spread->receiver().receive(from.lane - kFirstSpreadLane, std::move(message),
                                                 std::chrono::steady_clock::now());
  }
  const auto lane = static_cast<Lane>(from.lane);
  if (!peer(node).connected) return void(early_.hold(node, {lane, std::move(message)}));
  take(node, lane, std::move(message));
}

void Mesh::Impl::take(NodeNumber node, Lane lane, Payload message) {
  assert(peer(node).connected && !message->empty());
  if (Tunnels::is_ours(message)) return tunnels_->receive(node, lane, message);
  events_.received(node, lane, std::move(message));
}

void Mesh::Impl::send(NodeNumber to, Lane lane, std::vector<Parcel> messages,
                      std::optional<std::uint64_t> losses) {
  assert(to != self());
  const bool may_write_here = losses && are_small(messages);
  if (lane == Lane::kMessages) {
    Way& way = ways_[static_cast<std::size_t>(to)];
    std::unique_lock lock(way.mutex);
    if (const auto spread = way.lane) {
      if (losses && *losses != way.losses) return;
      lock.unlock();
      return spread->send(std::move(messages), may_write_here);
    }
  }
  bool is_first = false;
  {
    std::lock_guard lock(mutex_);
    is_first = outgoing_.empty();
    outgoing_.push_back({to, lane, std::move(messages), losses});
  }
  if (!is_first) return;
  if (may_write_here) {
    const std::unique_lock lock(loop_mutex(), std::try_to_lock);
    if (lock && runs_) return hand_out();
  }
  asio::post(context_, locked([this] { hand_out(); }));
}

void Mesh::Impl::hand_out() {
  std::vector<Outgoing> outgoing;
  {
    std::lock_guard lock(mutex_);
    outgoing.swap(outgoing_);
  }
  for (Outgoing& each : outgoing) {
    Peer& other = peer(each.to);
    if (each.losses && *each.losses != other.losses + tunnels_->losses(each.to)) continue;
    if (!other.connected) {
      for (Parcel& message : each.messages) tunnels_->send(each.to, each.lane, std::move(message));
      continue;
    }
    if (other.spread && each.lane == Lane::kMessages) continue;  // They are older than the link.
    assert(other.session != 0 && other.links[0] && other.links[1]);
    Link& link = *other.links[static_cast<std::size_t>(each.lane)];
    for (Parcel& message : each.messages) link.add(std::move(message));
    link.write_at_once();
  }
}

// --- Mesh ----------------------------------------------------------------------------------------

Mesh::Mesh(const NodeIdentity& self, LinkSettings place, MeshEvents& events)
    : impl_(std::make_shared<Impl>(self, std::move(place), events)) {}

Mesh::~Mesh() {
  stop();
}

std::optional<std::string> Mesh::start(unsigned shards) {
  return impl_->start(shards);
}

void Mesh::set_nodes(std::vector<NodeRecord> nodes) {
  impl_->set_nodes(std::move(nodes));
}

void Mesh::stop() {
  impl_->stop();
}

void Mesh::send(NodeNumber to, Lane lane, std::vector<Parcel> messages,
                std::optional<std::uint64_t> losses) {
  impl_->send(to, lane, std::move(messages), losses);
}

}  // namespace coney
