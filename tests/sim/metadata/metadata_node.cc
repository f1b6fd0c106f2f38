#include "tests/sim/metadata/metadata_node.h"

#include <algorithm>
#include <chrono>
#include <stdexcept>

#include "persistence/definitions/definition_store.h"

namespace coney::sim {
namespace {

using namespace std::chrono_literals;

constexpr unsigned kShards = 2;

}  // namespace

MetadataNode::MetadataNode(int number, std::filesystem::path directory, Schedule& schedule,
                           Dice& dice, MetadataWires& wires)
    : number_(number),
      directory_(std::move(directory)),
      schedule_(schedule),
      dice_(dice),
      wires_(wires) {
  std::filesystem::create_directories(directory_);
  wires_.attach(number, *this);
}

MetadataNode::~MetadataNode() {
  fiber_.reset();
}

// ---- life and death ----

void MetadataNode::join(MemberId member, std::vector<NodeRecord> nodes) {
  const auto store = *MemberStore::open(directory_ / "cluster.sqlite");
  if (!store->join(1, member, std::move(nodes))) throw std::runtime_error("no room for a trial");
}

void MetadataNode::start() {
  if (fiber_) return;
  is_waiting_ = is_woken_ = false;
  halted_until_ = 0;
  fiber_ = std::make_unique<Fiber>([this] { live(); });
  fiber_->resume();
}

void MetadataNode::live() {
  shard_ = std::make_unique<Catalog>();
  const auto store = *MemberStore::open(directory_ / "cluster.sqlite");
  run_ = store->identity().run;
  member_ = store->identity().member;
  nodes_ = store->nodes();
  Topology topology(*DefinitionStore::open(directory_ / "definitions.sqlite"), kShards, *this);
  const auto generation = static_cast<std::uint32_t>(run_) << 22;
  topology.join_cluster(store->identity().member, name_of(number_), generation + 1);
  if (topology.load()) throw std::runtime_error("a database cannot be loaded");
  MetadataLog log(
      *store, topology.catalog(), *this, *this, topology.last_entry(), [] {},
      std::chrono::seconds(3));
  topology.set_change_log(log);
  store_ = store.get();
  topology_ = &topology;
  log_ = &log;
  while (!topology.catch_up()) wait(now() + 50ms);
  while (topology.create_defaults({})) wait(now() + 50ms);
  serves_ = true;
  while (true) wait(topology.turn().value_or(now() + 10s));
}

void MetadataNode::kill() {
  if (!fiber_) return;
  serves_ = is_waiting_ = false;
  fiber_.reset();
  store_ = nullptr;
  topology_ = nullptr;
  log_ = nullptr;
  wires_.lost(number_);
}

void MetadataNode::lose_disk() {
  std::filesystem::remove_all(directory_);
  std::filesystem::create_directories(directory_);
}

void MetadataNode::halt(sim::Time time) {
  halted_until_ = schedule_.now() + time;
}

void MetadataNode::submit(TopologyCommand command, Topology::Then then) {
  topology_->submit(std::move(command), std::move(then));
  wake();
}

// ---- time ----

MetadataClock::Time MetadataNode::now() {
  return MetadataClock::Time(std::chrono::microseconds(schedule_.now()));
}

void MetadataNode::wait(Time until) {
  if (!std::exchange(is_woken_, false)) {
    const auto left = std::chrono::duration_cast<std::chrono::microseconds>(until - now()).count();
    schedule_.after(static_cast<sim::Time>(std::max<std::int64_t>(left, 1)), [this, mine = waits_] {
      if (is_waiting_ && waits_ == mine) resume();
    });
  } else {
    schedule_.after(1, [this, mine = waits_] {
      if (is_waiting_ && waits_ == mine) resume();
    });
  }
  is_waiting_ = true;
  fiber_->yield();
}

void MetadataNode::resume() {
  if (schedule_.now() < halted_until_) return resume_after(halted_until_ - schedule_.now());
  is_waiting_ = false;
  ++waits_;
  fiber_->resume();
}

void MetadataNode::wake() {
  if (!is_waiting_) return void(is_woken_ = true);
  resume_after(1 + dice_.below(kMillisecond / 10));
}

// Unless it does not wait any more, or for something else.
void MetadataNode::resume_after(sim::Time time) {
  schedule_.after(time, [this, mine = waits_] {
    if (is_waiting_ && waits_ == mine) resume();
  });
}

// ---- the others ----

bool MetadataNode::knows(MemberId member) const {
  return std::ranges::find(nodes_, member, &NodeRecord::member) != nodes_.end();
}

void MetadataNode::connected(int node, MemberId member, std::uint64_t run) {
  if (log_) log_->connected(static_cast<NodeNumber>(node), {.member = member, .run = run});
}

void MetadataNode::disconnected(int node) {
  if (log_) log_->disconnected(static_cast<NodeNumber>(node));
}

void MetadataNode::receive(int node, std::string message) {
  if (log_) log_->receive(static_cast<NodeNumber>(node), std::move(message));
}

void MetadataNode::send_metadata(NodeNumber to, std::string message) {
  if (!fiber_ || fiber_->killed()) return;
  wires_.send(number_, static_cast<int>(to), std::move(message));
}

void MetadataNode::set_nodes(std::vector<NodeRecord> nodes) {
  nodes_ = nodes;
  if (!store_->keep(std::move(nodes))) throw std::runtime_error("no room for a trial");
}

void MetadataNode::publish(std::shared_ptr<const Changes> changes) {
  for (const Change& change : *changes) shard_->apply(change);
}

}  // namespace coney::sim
