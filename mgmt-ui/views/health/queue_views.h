#pragma once
// What the API and the findings know about queues.
// The field names are part of the API and of the traffic between nodes.

#include "mgmt-ui/base/body/field_list.h"
#include "persistence/definitions/records.h"

namespace coney::management {

// The consumers of a queue that are links of AMQP 1.0.
struct LinkConsumersView {
  std::size_t count = 0, without_credit = 0;

  static void fields(auto& self, const auto& field) {
    field("link_consumers", self.count);
    field("link_consumers_without_credit", self.without_credit);
  }
};

struct QueueHealthView {
  bool is_running = true;
  amqp::Table arguments{}, policy{};  // `policy` is the effective definition.
  // The rest keeps its defaults while the queue has no statistics.
  bool is_paused = false;
  double consumer_capacity = 1;
  double delivery_rate = 0, ack_rate = 0;  // Messages a second.
  std::uint64_t dead_letters = 0, expired_dead_letters = 0;
  LinkConsumersView links{};
};

// A row of /api/coney/trends. See features/history/trend.h for the numbers.
struct TrendView {
  static constexpr const char *kQueue = "queue", *kDisk = "disk";

  std::string kind{}, vhost{}, name{};  // A disk has the name of its node.
  std::uint64_t change = 0;
  std::int64_t seconds = 0;
  bool had_consumers = false;

  static void fields(auto& self, const auto& field) {
    field("kind", self.kind);
    field("vhost", self.vhost);
    field("name", self.name);
    field("change", self.change);
    field("seconds", self.seconds);
    field("had_consumers", self.had_consumers);
  }
};

// A number of queues, and the first of them by vhost and name.
struct AffectedView {
  struct Queue {
    std::string vhost, name, type;

    static void fields(auto& self, const auto& field) {
      field("vhost", self.vhost);
      field("name", self.name);
      field("type", self.type);
    }
  };

  std::size_t count = 0;
  std::vector<Queue> first{};

  static void fields(auto& self, const auto& field) {
    field("count", self.count);
    field("first", self.first);
  }
};

struct LaggingNodeView {
  std::string name{};
  bool being_drained = false;
  AffectedView down{}, behind{};

  static void fields(auto& self, const auto& field) {
    field("name", self.name);
    field("being_drained", self.being_drained);
    field("down", self.down);
    field("behind", self.behind);
  }
};

// The answer of /api/coney/replication.
struct ReplicationView {
  AffectedView without_majority{}, majority_lost{}, too_few_replicas{};
  std::vector<LaggingNodeView> lagging_nodes{};

  static void fields(auto& self, const auto& field) {
    field("without_majority", self.without_majority);
    field("majority_lost", self.majority_lost);
    field("too_few_replicas", self.too_few_replicas);
    field("lagging_nodes", self.lagging_nodes);
  }
};

}  // namespace coney::management
