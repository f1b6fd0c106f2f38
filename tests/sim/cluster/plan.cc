#include "tests/sim/cluster/plan.h"

#include <algorithm>

#include "tests/sim/cluster/protocols/protocol_options.h"
#include "tests/sim/cluster/settings.h"

namespace coney::sim::cluster {
namespace {

os::SystemOptions draw_system(Dice& dice) {
  os::SystemOptions options;
  options.scheduling.preemption_percent = pick(dice, {0U, 0U, 5U, 30U});
  options.scheduling.starved_percent = pick(dice, {0U, 0U, 10U, 30U});
  options.network.longest_latency = pick<Time>(dice, {100us, 400us, 3ms});
  options.network.window = pick<std::size_t>(dice, {8 << 10, 256 << 10, 2 << 20});
  options.longest_sync = pick<Time>(dice, {200us, 2ms, 10ms});
  return options;
}

// A comparison allows each operation one second. Other clients would use that up with the smallest
// window, or if a starved thread lost the processor for every third message of a link.
void avoid_overload(os::SystemOptions& options) {
  options.network.window = std::max<std::size_t>(options.network.window, 256 << 10);
  if (options.scheduling.starved_percent == 0) return;
  options.scheduling.preemption_percent = std::min(options.scheduling.preemption_percent, 5U);
}

// With small files and windows, a few hundred messages reach what otherwise takes millions.
StorageOptions draw_storage(Dice& dice) {
  StorageOptions options;
  options.reserve_bytes = 8 << 20;
  options.log_file_bytes = pick<std::uint64_t>(dice, {128 << 10, 256 << 10, 1 << 20});
  options.segment_bytes = pick<std::uint64_t>(dice, {256 << 10, 1 << 20});
  options.queue_window = pick<std::uint64_t>(dice, {4 << 10, 16 << 10, 256 << 10, 16 << 20});
  return options;
}

std::string draw_configuration(Dice& dice) {
  std::string text = "loopback_users = none\n";
  if (dice.one_in(4)) text += "queue_leader_locator = balanced\n";
  if (dice.one_in(4)) text += "quorum_queue.member_placement_tag = zone\n";
  if (dice.one_in(2)) text += "connection_move_rate = 1\n";
  if (dice.one_in(10))
    text += "proxy_protocol = true\nproxy_protocol.trusted_sources = 10.0.0.0/8\n";
  if (dice.one_in(3)) text += "queue_deduplication = still_queued\n";
  if (dice.one_in(4))
    text +=
        "default_limits.vhosts.1.pattern = ^made\n"
        "default_limits.vhosts.1.max_queues = 100\n"
        "default_policies.operator.1.vhost_pattern = ^made\n"
        "default_policies.operator.1.max_length = 100\n"
        "default_users.made.vhost_pattern = ^made\n"
        "default_users.made.password = made\n";
  return text;
}

// A run that uses a few activities heavily reaches rarer states than one that uses all.
void add_steps(Plan& plan, Dice& dice, std::span<const Activity> table, std::uint64_t count,
               unsigned& excluded) {
  std::vector<const Activity*> urn;
  const unsigned share = pick(dice, {30U, 60U, 100U});
  for (const Activity& activity : table) {
    if ((dice.percent(share) || &activity == table.data()) && (activity.traits & excluded) == 0) {
      urn.insert(urn.end(), activity.weight, &activity);
    }
  }
  for (; count != 0; --count) {
    const Activity& activity = *pick(dice, urn);
    const bool is_early = (activity.traits & Activity::kLingers) != 0 && !dice.one_in(3);
    const Time start = os::draw(dice, 0s, is_early ? plan.duration / 10 : plan.duration);
    const std::uint64_t seed = dice.next();
    if ((activity.traits & excluded) != 0) continue;
    plan.steps.push_back({0, &activity, start, seed});
    const auto tally = [&plan](unsigned trait) {
      return std::ranges::count_if(
          plan.steps, [trait](const Step& step) { return (step.activity->traits & trait) != 0; });
    };
    const auto losses = tally(Activity::kLosesDisk), removals = tally(Activity::kRemovesReplicas);
    if (losses != 0 || removals > 1) excluded |= Activity::kLosesDisk;
    if (losses != 0 && removals != 0) excluded |= Activity::kRemovesReplicas;
  }
}

// Most faults of a cluster need one event to happen while another is under way.
void draw_together(std::vector<Step>& steps, Dice& dice) {
  std::vector<Step*> events, faults;
  for (Step& step : steps) {
    if ((step.activity->traits & Activity::kLingers) == 0) events.push_back(&step);
    if ((step.activity->traits & Activity::kIsFault) != 0) faults.push_back(&step);
  }
  for (Step* event : events) {
    if (dice.one_in(3) || (std::ranges::count(faults, event) != 0 && dice.one_in(2))) continue;
    const Time moment = pick(dice, faults.empty() || dice.one_in(3) ? events : faults)->start;
    // After about 2.3 s of silence links end, and leaders are elected.
    const Time offset = pick<Time>(dice, {0s, 0s, 2200ms, 3200ms});
    event->start = moment + offset + os::draw(dice, 0s, pick<Time>(dice, {10ms, 100ms, 800ms}));
  }
}

void add_listener(Plan& plan, std::string_view protocol, int port) {
  plan.configuration += fmt::format("{}.listeners.tcp.default = {}\n", protocol, port);
  if (plan.configuration.find("proxy_protocol") != std::string::npos)
    plan.configuration += fmt::format("{}.proxy_protocol = true\n", protocol);
}

void open_other_protocols(Plan& plan) {
  plan.is_mixed = true;
  Dice own(~plan.system_seed);
  plan.configuration += draw_protocol_options(own);
  add_listener(plan, "mqtt", 1883);
  add_listener(plan, "stomp", 61613);
}

void mix_everything(Plan& plan, Dice& dice, unsigned excluded) {
  plan.has_streams = true;
  add_listener(plan, "stream", 5552);
  add_steps(plan, dice, stream_activities().first(1), 1, excluded);
  add_steps(plan, dice, stream_activities(), dice.between(1, 4), excluded);
  for (const auto table : {transfer_activities(), scarcity_activities(), backup_activities()})
    add_steps(plan, dice, table, dice.below(2), excluded);
}

// These steps come on top of the others, which are the same as in a run with AMQP 0-9-1 alone.
void mix_protocols(Plan& plan, Dice& dice, unsigned excluded) {
  open_other_protocols(plan);
  if (!dice.one_in(4)) {
    plan.session_queue_type = QueueType::kQuorum;
    plan.configuration += "mqtt.durable_queue_type = quorum\n";
  }
  add_steps(plan, dice, mqtt_activities(), dice.between(2, 6), excluded);
  add_steps(plan, dice, amqp10_activities(), dice.between(1, 2), excluded);
  if ((excluded & Activity::kIsFault) == 0 && dice.one_in(2)) mix_everything(plan, dice, excluded);
}

// The faults and the operator stay and get more steps, but only a few of the other clients stay.
void add_stream_clients(Plan& plan, Dice& dice, unsigned excluded) {
  plan.has_streams = plan.favours_streams = true;
  open_other_protocols(plan);
  add_listener(plan, "stream", 5552);
  plan.common_type = QueueType::kStream;
  plan.common_key = pick(dice, {"", "", "", "max-age", "max-length-bytes", "initial-cluster-size"});
  std::erase_if(plan.steps, [](const Step& step) {
    const auto has_step = [&step](std::span<const Activity> table) {
      return std::ranges::count(table, step.activity->name, &Activity::name) != 0;
    };
    return has_step(traffic_activities()) || has_step(session_activities()) ||
           has_step(comparison_activities());
  });
  if ((excluded & Activity::kIsFault) == 0) {
    plan.begins_alone |= dice.one_in(6);
    add_steps(plan, dice, fault_activities(), dice.between(1, 2), excluded);
    add_steps(plan, dice, operator_activities().first(4), dice.between(0, 3), excluded);
  }
  add_steps(plan, dice, traffic_activities().first(3), dice.between(1, 3), excluded);
  add_steps(plan, dice, traffic_activities().last(1), dice.between(0, 1), excluded);
  add_steps(plan, dice, backup_activities(), dice.one_in(4) ? 1 : 0, excluded);
  add_steps(plan, dice, stream_activities().first(1), 1, excluded);
  add_steps(plan, dice, stream_activities(), dice.between(4, 9), excluded);
}

}  // namespace

Plan::Plan(std::uint64_t seed, std::string_view shortages, bool with_streams, bool always_mixes,
           bool with_rules)
    : rule_percent(with_rules ? 75 : 0) {
  Dice dice(Dice(seed).next());
  const bool is_calm = dice.one_in(8);
  nodes = pick<std::size_t>(dice, {1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5});
  begins_alone = nodes == 1 ? !dice.one_in(4) : !is_calm && dice.one_in(10);
  system = draw_system(dice);
  if (is_calm) avoid_overload(system);
  storage = draw_storage(dice);
  duration = pick<Time>(dice, {5s, 15s, 30s});
  longest_fault = pick<Time>(dice, {3s, 8s, 8s, 15s, 15s, 15s, 30s, 70s});
  node_focus_percent = pick(dice, {0U, 50U, 70U});
  queue_focus_percent = pick(dice, {30U, 60U, 85U});
  focused_node = dice.below(nodes);
  common_key = draw_common_key(dice);
  if (!dice.one_in(3)) common_type = pick(dice, {QueueType::kClassic, QueueType::kQuorum});
  if (common_key == "dead-letter-strategy") common_type = QueueType::kQuorum;
  mirrored_percent = pick(dice, {0U, 50U, 100U});
  repeats_faults = dice.one_in(3);
  if (repeats_faults) longest_fault = 4s;
  // With a small window a distant link would carry a large message for seconds.
  distance = dice.below(2) == 1 && system.network.window > (8 << 10) ? 15ms : 0ms;
  system_seed = dice.next();
  setup_seed = dice.next();
  audit_seed = dice.next();
  Dice of_memory(~setup_seed);
  if (of_memory.one_in(2))
    storage.most_cached = pick<std::int64_t>(of_memory, {0, 16 << 10, 256 << 10});
  if (!shortages.empty()) {
    shortage = &shortage_of(shortages, seed);
    nodes = 3;
    begins_alone = false;
    storage.queue_window = std::min<std::uint64_t>(storage.queue_window, 16 << 10);
    storage.most_cached = std::min(storage.most_cached, shortage->most_cached);
    avoid_overload(system);
    configuration = draw_configuration(dice);
    return;
  }

  unsigned excluded = 0;
  if (nodes == 1) excluded |= Activity::kNeedsCluster;
  if (nodes < 3) excluded |= Activity::kLosesDisk | Activity::kRemovesReplicas;
  add_steps(*this, dice, traffic_activities().first(1), 1, excluded);
  add_steps(*this, dice, traffic_activities().first(2), 1, excluded);
  add_steps(*this, dice, traffic_activities(), dice.between(0, 10), excluded);
  unsigned not_in_sessions = is_calm ? excluded | Activity::kIsFault : excluded;
  add_steps(*this, dice, session_activities(), pick(dice, {2U, 6U, 16U}), not_in_sessions);
  if (is_calm && nodes > 1) add_steps(*this, dice, comparison_activities(), 36, excluded);
  if (!is_calm) {
    add_steps(*this, dice, operator_activities(), pick(dice, {0U, 2U, 6U, 16U}), excluded);
    add_steps(*this, dice, fault_activities(), pick(dice, {0U, 1U, 1U, 2U, 3U, 5U, 8U}), excluded);
    add_steps(*this, dice, message_activities(), pick(dice, {0U, 0U, 2U, 6U}), excluded);
  }
  add_steps(*this, dice, definition_activities(), pick(dice, {0U, 0U, 1U, 4U}), excluded);
  if (!dice.one_in(3)) draw_together(steps, dice);
  configuration = draw_configuration(dice);
  if (!is_calm && of_memory.one_in(4))
    configuration += "vm_memory_high_watermark.absolute = 16MiB\n";
  add_steps(*this, dice, backup_activities(), pick(dice, {0U, 0U, 1U}), excluded);
  const bool has_login_backends = dice.one_in(4);
  if (has_login_backends) {
    add_steps(*this, dice, login_activities(), pick(dice, {1U, 4U}), excluded);
    configuration += login_configuration(dice);
  }
  if (!is_calm && dice.one_in(5))
    add_steps(*this, dice, incident_activities(), pick(dice, {1U, 3U}), excluded);
  if (!is_calm && dice.one_in(4))
    add_steps(*this, dice, scarcity_activities(), pick(dice, {1U, 3U}), excluded);
  if (is_calm) excluded |= Activity::kIsFault;
  if (Dice own(~audit_seed + 1); with_streams) {
    add_stream_clients(*this, own, excluded);
  } else if (own.one_in(3) || always_mixes) {
    mix_protocols(*this, own, excluded);
    if (has_login_backends) add_steps(*this, own, mqtt_login_activities(), 2, excluded);
  }
  if (Dice own(~setup_seed); own.one_in(is_calm ? 2 : 6))
    add_steps(*this, own, watch_activities(), 2, excluded);
  if (Dice own(~setup_seed + 17); own.one_in(4))
    add_steps(*this, own, transfer_activities(), pick(own, {1U, 3U}), excluded);
  std::ranges::stable_sort(steps, {}, &Step::start);
  for (std::size_t n = 0; n != steps.size(); ++n) steps[n].number = n + 1;
}

}  // namespace coney::sim::cluster
