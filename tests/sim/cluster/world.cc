#include "tests/sim/cluster/world.h"

#include <algorithm>
#include <set>

namespace coney::sim::cluster {

bool World::has_lost_data() const {
  return std::ranges::any_of(nodes, &Node::has_lost_data);
}

bool World::may_have_lost(const Queue& queue) const {
  return queue.was_single && (queue.home ? queue.home->has_lost_data : has_lost_data());
}

bool World::may_be_gone(const Queue& queue) const {
  if (queue.may_vanish || queue.may_expire || may_have_lost(queue)) return true;
  const bool may_be_given_up =
      disturbances != 0 && disturbed.last_held() > disturbed.first_held() + 55s;
  return !queue.is_durable && (has_restarted || may_be_given_up);
}

// A message that was refused because of a failed write has used up an offset all the same.
bool World::may_have_holes(const Queue& stream) const {
  return (stream.was_single && has_failed_writes && has_restarted) || has_lost_only_log ||
         stream.has_lost_majority;
}

void World::judge(const Closed& closed, Time session_began, const Queue* queue) const {
  constexpr int kRefused = 403, kNotFound = 404, kPreconditionFailed = 406, kInternalError = 541;
  // No request waits for a majority that has been there for a while.
  const bool is_timeout = closed.code == kInternalError;
  if (!is_calm_since(is_timeout ? std::max(session_began, now() - 15s) : session_began)) return;
  if (closed.code == kNotFound && queue && may_be_gone(*queue)) return;
  if (closed.code == kRefused && closed.text.find("in exclusive use") != std::string::npos) return;
  const auto may_refuse = [](const Queue& each) { return each.settings.has("overflow"); };
  if (closed.code == kPreconditionFailed && std::ranges::any_of(queues, may_refuse)) return;
  violate(disturbances == 0 ? 11 : 7, "a session has failed while all was calm: {} {}", closed.code,
          closed.text);
}

Queue* World::any_queue(Dice& dice, const std::function<bool(const Queue&)>& suits) {
  std::vector<Queue*> suitable;
  for (Queue& queue : queues) {
    if (queue.name.starts_with("q") && suits(queue)) suitable.push_back(&queue);
  }
  if (suitable.empty()) return nullptr;
  return dice.percent(plan.queue_focus_percent) ? suitable.front() : pick(dice, suitable);
}

bool World::attempt(Node& node, const std::function<void(Client&)>& session) const {
  const Time began = now();
  try {
    Client client(node);
    session(client);
    return true;
  } catch (const Closed& closed) {
    judge(closed, began, nullptr);
    return false;
  }
}

std::string fresh_name(Dice& dice, std::string_view kind) {
  static std::set<std::string> given;  // Each run has a process of its own.
  std::string name = fmt::format("{}.{}", kind, dice.below(1'000'000'000));
  while (!given.insert(name).second) name += '0';
  return name;
}

os::Thread& World::start_thread(std::string name, std::function<void()> work) {
  os::Thread& thread = os::scheduler().start(os::this_process(), std::move(work));
  thread.name = std::move(name);
  thread.is_starved = false;
  return thread;
}

void World::join(os::Thread& thread) {
  while (!thread.fiber.has_ended()) thread.joiners.wait();
}

}  // namespace coney::sim::cluster
