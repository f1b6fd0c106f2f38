#include "mgmt-ui/features/messages/watch/watches.h"

#include "broker/shard/shard.h"
#include "mgmt-ui/features/messages/watch/fields.h"
#include "mgmt-ui/features/messages/watch/report.h"
#include "mgmt-ui/features/messages/watch/tap.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/cluster/node_call.h"

namespace coney::management::watch {
namespace {

bool is_running(const WatchPtr& watch) {
  return watch->recording.runs(Recording::Clock::now());
}

// It has the remaining time instead of the end, because the clocks of nodes may differ.
NodeRequest offer_of(const Watch& watch, bool is_late) {
  NodeRequest offer = watch.request;
  offer.request.query = {{"id", watch.id},
                         {"started_at", std::to_string(watch.started_at)},
                         {"remaining_ms", std::to_string(remaining_milliseconds(watch))},
                         {"late", is_late ? "true" : "false"}};
  return offer;
}

}  // namespace

std::vector<WatchPtr> Watches::running() const {
  std::vector<WatchPtr> found;
  std::ranges::copy_if(all_, std::back_inserter(found), is_running);
  return found;
}

bool Watches::has_room_for(const std::string& user) const {
  std::vector<WatchPtr> found = running();
  if (found.size() >= kMostKept) return false;
  std::erase_if(found, [&user](const WatchPtr& watch) { return watch->owner.user() != user; });
  return found.size() < kMostRunningOfUser;
}

void Watches::add(WatchPtr watch) {
  assert(has_room_for(watch->owner.user()));
  if (all_.size() == kMostKept) all_.erase(std::ranges::find_if_not(all_, is_running));
  all_.push_back(std::move(watch));
  set_taps();
}

void Watches::set_taps() {
  std::vector<WatchPtr> wanted = running();
  if (wanted == tapped_) return;
  tapped_ = std::move(wanted);
  for (Shard* shard : shards_) {
    shard->deliver_task([shard, watches = tapped_] {
      shard->set_tap(watches.empty()
                         ? nullptr
                         : std::make_shared<Tap>(shard->catalog(), shard->config(), watches));
    });
  }
}

void Watches::tick() {
  std::erase_if(all_, [](const WatchPtr& watch) {
    return Recording::Clock::now() > watch->recording.ends_at() + kKeptFor;
  });
  set_taps();
  for (const WatchPtr& watch : tapped_) {
    for (const NodeNumber node : NodeCall(services_, catalog_).others()) compare_with(node, watch);
  }
}

void Watches::see(const Call& call, MessageStep step, const MessageRef& message) {
  const auto* watches = call.services.component<Watches>();
  if (!watches) return;
  step.vhost = call.name("vhost");
  step.client = MessageStep::Client{call.caller.name, "HTTP", call.request.peer.address};
  Tap(call.catalog(), call.config(), watches->tapped_).see(step, {&message, 1});
}

// ---- other nodes ----

void Watches::spread(const Watch& watch, const std::function<void()>& then) {
  constexpr std::chrono::seconds kPatience{3};
  const NodeCall nodes(services_, catalog_);
  nodes.gather(
      nodes.others(), offer_of(watch, false), [then](const AnswersByNode&) { then(); }, kPatience);
}

// A node of a release without watches answers with 404, and is left alone.
void Watches::compare_with(NodeNumber node, const WatchPtr& watch) {
  const NodeRequest& start = watch->request;
  const NodeRequest list{
      {.path = start.request.path, .peer = start.request.peer}, start.user, start.tags};
  services_.ask_node(node, list, [this, node, watch](const std::optional<Answer>& answer) {
    if (!answer || answer->status != 200 || !is_running(watch)) return;
    for (const auto& part : rows_in({{node, body_of(answer)}})) {
      if (text_at(part, "id") != watch->id) continue;
      const Recording::State state = state_of(part);
      if (state != Recording::State::kRunning) watch->recording.end(state, Recording::Clock::now());
      return;
    }
    services_.ask_node(node, offer_of(*watch, true), [](const std::optional<Answer>&) {});
  });
}

}  // namespace coney::management::watch
