#include "mgmt-ui/features/findings/unroutable_watch.h"

#include "mgmt-ui/base/body/field_list.h"
#include "mgmt-ui/features/findings/frameworks.h"
#include "mgmt-ui/features/findings/routes.h"
#include "mgmt-ui/views/cluster/node_call.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::findings {
namespace {

constexpr Millisecond kTimeToBind = 15'000, kUnroutableMatters = 600'000;

void add_whole_row(UnroutableTable& table, const UnroutableTable::Row& row) {
  table.add(row.sender, {row.messages.exchange, row.messages.routing_key}, row.first_at);
  table.add(row.sender, row.messages, row.last_at);
}

// A connection is named "HOST:PORT -> HOST:PORT".
std::shared_ptr<const ConnectionFacts> sender_of(const UnroutableView& row) {
  auto sender = std::make_shared<ConnectionFacts>();
  sender->name = row.connection;
  sender->user = row.user;
  sender->vhost = row.vhost;
  sender->peer_host = sender->name.substr(0, sender->name.rfind(':', sender->name.find(' ')));
  auto properties = std::make_shared<amqp::Table>();
  properties->set("connection_name", amqp::Value::text(row.client.user_provided_name.value_or("")));
  sender->client_properties = std::move(properties);
  return sender;
}

}  // namespace

void UnroutableWatch::tick() {
  constexpr Millisecond kTimeToInherit = 30'000;
  const Statistics& statistics = services_.statistics();
  if (!has_inherited_ && statistics.uptime() < kTimeToInherit) ask_for_earlier_rows();
  inherited_.forget_old(statistics.now());
  UnroutableTable all = inherited_;
  for (const auto& [key, row] : statistics.tables().unroutable().rows()) add_whole_row(all, row);
  auto before = std::exchange(bound_at_, {});
  suspected_ = {};
  for (const auto& [key, row] : all.rows()) {
    if (row.last_at + kUnroutableMatters <= statistics.now()) continue;
    Millisecond& bound_at = bound_at_[key] = before[key];
    if (is_unbound(row, bound_at)) add_whole_row(suspected_, row);
  }
  time_exchanges();
}

// The grace is the exchange's, because keys that never repeat soon leave the table.
void UnroutableWatch::time_exchanges() {
  const Millisecond now = services_.statistics().now();
  const Millisecond grace = kTimeToBind + outages_.extra_grace();
  auto before = std::exchange(exchanges_, {});
  reported_ = {};
  for (const auto& [key, row] : suspected_.rows()) {
    const std::pair name(row.sender->vhost, row.messages.exchange);
    Lasting& unbound = exchanges_.try_emplace(name, before[name]).first->second;
    if (!unbound.has_begun()) unbound.update(true, row.last_at, grace);
    unbound.update(true, now, grace);
    if (unbound.is_due()) add_whole_row(reported_, row);
  }
}

bool UnroutableWatch::is_unbound(const UnroutableTable::Row& row, Millisecond& bound_at) {
  const Vhost* vhost = catalog_.find_vhost(row.sender->vhost);
  const Exchange* exchange = vhost ? vhost->find_exchange(row.messages.exchange) : nullptr;
  if (!exchange || may_go_unrouted(*vhost, row.messages, *row.sender) ||
      !queues_for_key(catalog_, *vhost, *exchange, row.messages.routing_key).empty())
    bound_at = services_.statistics().now();
  return row.last_at > bound_at;
}

void UnroutableWatch::ask_for_earlier_rows() {
  const NodeRequest request{{.path = {"api", "coney", "unroutable"},
                             .query = {{"stage", "suspected"}},
                             .peer = {.local_user = "findings"}},
                            "findings",
                            {"administrator"}};
  for (const NodeNumber number : NodeCall(services_, catalog_).others()) {
    services_.ask_node(number, request, [this](const std::optional<Answer>& answer) {
      if (!answer || answer->status != 200 || std::exchange(has_inherited_, true)) return;
      const boost::json::value rows = body_of(answer);
      for (const Row& row : Row(rows).items()) inherit(read_fields<UnroutableView>(row));
    });
  }
}

void UnroutableWatch::inherit(const UnroutableView& row) {
  const Statistics& statistics = services_.statistics();
  const auto time = [&](std::uint64_t date) {
    return std::min(statistics.now(), date - statistics.clock_was_set());
  };
  add_whole_row(inherited_, {{row.exchange, row.routing_key, row.returned, row.dropped},
                             sender_of(row),
                             time(row.first_at),
                             time(row.last_at)});
}

}  // namespace coney::management::findings
