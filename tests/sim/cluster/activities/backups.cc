// An operator backs up a busy node or cluster, and starts spare machines from the backup.

#include <boost/json/serialize.hpp>

#include "persistence/directory/data_directory.h"
#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/listing.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"
#include "tests/sim/cluster/streams/stream_checks.h"

namespace coney::sim::cluster {
namespace {

using Expected = std::map<std::string, std::vector<MessageId>>;  // By queue.
using Spares = std::vector<Node*>;

// Only while all is calm is it certain which replicas the node has. Without a node, the backup is
// that of the cluster, which has every queue whatever the faults.
std::vector<Queue*> queues_in_backup(World& world, const Node* node, Listing& listing, Time began) {
  std::vector<Queue*> queues;
  if (world.has_lost_data()) return queues;
  const bool is_calm = world.is_calm_since(began - 3s) && world.flooded.first_held() > now();
  for (Queue& queue : world.queues) {
    if (!queue.is_durable || queue.may_expire || queue.may_vanish) continue;
    if (!node || queue.home == node ||
        (is_calm && listing[queue.name].members.contains(node->name())))
      queues.push_back(&queue);
  }
  return queues;
}

Expected expected_by_get(const World& world, const std::vector<Queue*>& queues, Time began) {
  Expected expected;
  for (const Queue* queue : queues) {
    if (!queue->is_stream() && !queue->settings.has("single-active-consumer"))
      expected[queue->name] = world.ledger.undelivered(*queue, began);
  }
  return expected;
}

// The machine gets a copy of the whole disk, which has the backup, and loses the data directory.
Node& make_spare(const World& world, const std::string& host, const std::string& settings,
                 const Node& source) {
  // The simulated threads of a node refer to it until the run ends.
  Node& spare = *new Node(host, world.plan.configuration + settings, world.plan.storage);
  spare.machine().disk = source.machine().disk.copy();
  spare.machine().disk.health = os::Disk::Health::kSound;
  spare.machine().spawn([] { return DataDirectory::open("/data")->clear() ? 0 : 1; }).await_end();
  return spare;
}

// The first node is given the backup, and any of the others may be. Their names are in any order.
Spares start_spares(const World& world, Dice& dice, const Node& source, const std::string& backup) {
  std::vector<std::string> hosts(pick(dice, {1U, 3U}));
  std::string settings =
      hosts.size() > 1 || dice.one_in(2) ? "cluster.secret = of the restored cluster\n" : "";
  for (std::size_t n = 0; n != hosts.size(); ++n) {
    hosts[n] = fresh_name(dice, "spare");
    if (hosts.size() > 1)
      settings +=
          fmt::format("cluster_formation.classic_config.nodes.{} = rabbit@{}\n", n + 1, hosts[n]);
  }
  Spares spares(hosts.size());
  for (std::size_t n = 0; n != hosts.size(); ++n)
    spares[n] = &make_spare(world, hosts[n], settings, source);
  const bool do_all_restore = dice.one_in(2);
  for (Node* spare : spares) {
    if (do_all_restore || spare == spares.front()) spare->restores = backup;
    spare->shards = pick(dice, {1U, 2U});
    spare->start();
    if (dice.one_in(2)) {
      sleep(os::draw(dice, 0s, pick<Time>(dice, {20ms, 300ms, 2s})));
      spare->cut_power();
      spare->start();
    }
    if (!do_all_restore && spare == spares.front())
      becomes_true(60s, [&] { return spare->is_up(); });
  }
  if (!becomes_true(90s, [&] { return std::ranges::all_of(spares, &Node::is_up); }))
    violate(9, "a restored node does not come up");
  return spares;
}

// The last node takes over the replicated queues, so the later checks read its new replicas.
void check_one_cluster(const Spares& spares, const std::vector<Queue*>& queues) {
  for (Node* spare : spares) {
    if (!spare->control({"await_online_nodes", "3"}))
      violate(9, "the restored nodes are separate brokers");
  }
  for (const Queue* queue : queues) {
    const HttpAnswer shown = spares.back()->get("/api/queues/%2F/" + queue->name);
    const std::string text = boost::json::serialize(shown.body);
    const bool has_own_size = text.find("initial-") != std::string::npos;
    if (!shown || shown.body.at("type") == "classic" || has_own_size) continue;
    if (!becomes_true(
            60s, [&] { return existing_queues(*spares.back())[queue->name].online.size() == 3; }))
      violate(9, "the restored {} does not regain its replicas", queue->name);
    spares.back()->control({"transfer_leadership", queue->name, spares.back()->name()});
  }
}

void check_restored(const World& world, Node& spare, const Expected& expected) {
  Client client(spare);
  for (const auto& [queue, ids] : expected) {
    if (ids.empty()) continue;
    note("looks for {} messages in the restored {}", ids.size(), queue);
    std::set<MessageId> missing(ids.begin(), ids.end());
    while (!missing.empty()) {
      std::optional<Delivery> delivery = client.get(queue, true);
      // The messages may wait for their times, or for the rate.
      for (const Time until = now() + 10s;
           !delivery && world.plan.rule_percent != 0 && now() < until;
           delivery = client.get(queue, true))
        sleep(5ms);
      if (!delivery) {
        violate(1, "the backup lacks {} messages of {}, first {}", missing.size(), queue,
                *missing.begin());
      }
      missing.erase(world.ledger.id_of(*delivery));
    }
  }
  client.close();
}

bool back_up(World& world, Node& node, const std::string& backup, bool is_of_cluster) {
  const Time began = now();
  const CommandResult taken = is_of_cluster ? node.control({"backup", "--cluster", backup})
                                            : node.control({"backup", backup});
  const bool is_behind =
      taken.errors.find("has not caught up") != std::string::npos &&
      (world.flooded.first_held() <= now() || world.slow_confirm_at > began - 10s);
  if (!taken && !is_behind && world.is_calm_since(began))
    violate(6, "a backup fails: {}", taken.errors);
  return bool(taken);
}

void check_spares(World& world, const Spares& spares, const std::vector<Queue*>& queues,
                  Time began) {
  const Expected expected = expected_by_get(world, queues, began);
  if (spares.size() > 1) check_one_cluster(spares, queues);
  try {
    check_restored(world, *spares.back(), expected);
    for (Queue* queue : queues) {
      // A step may have been declaring its own stream when the backup began.
      const bool has_existed =
          queue->name.starts_with("q") || !world.ledger.untouched(*queue, began).empty();
      if (world.plan.has_streams && queue->is_stream() && has_existed)
        check_restored_stream(world, *spares.back(), *queue, began);
    }
  } catch (const Closed& closed) {
    violate(1, "a restored node refuses a client: {} {}", closed.code, closed.text);
  }
}

// A device whose handshake is open in the backup. As if it had completed the handshake since, it
// sends the same value with the same packet id to the restored broker. It also awaits PUBREL for
// messages that the backup lacks.
class Meter {
 public:
  Meter(World& world, Dice& dice, Node& node) : connect_(lasting_client(dice, "meter")) {
    try {
      MqttClient& client = client_.emplace(node, connect_, nullptr, 2s);
      client.releases_by_itself = false;
      client.publish(reading());
      client.serve(now() + 1s, [&] { return client.state().unanswered.empty(); });
    } catch (const Closed& closed) {
      world.judge(closed, now() - 3s, nullptr);
    }
  }

  void go_on_at(Node& restored) const try {
    MqttState state;
    MqttClient client(restored, connect_, &state);
    if (client.is_session_present()) state.received = {1, 2, 3};
    bool has_come = false;
    client.on_message = [&](const mqtt::Publish&) { has_come = true; };
    client.subscribe(connect_.client_id, 2);
    state.last_id = 0;
    client.publish(reading());
    if (!client.serve(now() + 20s, [&] { return has_come; }))
      violate(16, "the restored broker drops a new message with QoS 2");
  } catch (const Closed& closed) {
    violate(7, "the restored broker refuses an MQTT client: {}", closed.text);
  }

 private:
  mqtt::Publish reading() const { return {connect_.client_id, "on", 2}; }

  const mqtt::Connect connect_;
  std::optional<MqttClient> client_;
};

void back_up_and_restore(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  // The shovels of a restored node would take messages from the cluster.
  if (!node.is_up() || world.old_broker || std::ranges::any_of(world.queues, &Queue::shovelled_to))
    return;
  std::optional<Meter> meter;
  if (world.plan.is_mixed) meter.emplace(world, dice, node);
  const bool is_calm = world.is_calm_since(now()), is_of_cluster = !dice.one_in(3);
  // The list is empty if a fault meets the request.
  Listing listing = is_calm ? list_queues(node).value_or(Listing()) : Listing();
  const std::string backup = "/" + fresh_name(dice, "backup");
  const Time began = now();
  if (!back_up(world, node, backup, is_of_cluster) || node.has_lost_data || world.old_broker)
    return;
  const Spares spares = start_spares(world, dice, node, backup);
  check_spares(world, spares,
               queues_in_backup(world, is_of_cluster ? nullptr : &node, listing, began), began);
  if (meter) {
    // The backup may have caught a limit that another step has set for a while.
    for (const char* limit : {"max-stored-bytes", "max-publish-rate"})
      spares.back()->request("DELETE", fmt::format("/api/vhost-limits/%2F/{}", limit));
    meter->go_on_at(*spares.back());
  }
  for (Node* spare : spares) spare->stop();
}

constexpr Activity kBackups[] = {{"back up and restore", 1, 0, back_up_and_restore}};

}  // namespace

std::span<const Activity> backup_activities() {
  return kBackups;
}

}  // namespace coney::sim::cluster
