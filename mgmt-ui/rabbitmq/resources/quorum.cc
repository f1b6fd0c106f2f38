#include <algorithm>
#include <boost/json.hpp>
#include <map>

#include "broker/base/pattern/pattern.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/rabbitmq/resources/surveyed.h"

// The nodes that have a replicated queue. What RabbitMQ tells of its log beside that is null.

namespace coney::management {

namespace json = boost::json;

namespace {

// A replica that is new, or whose node has just started, gets this long to catch up.
constexpr std::chrono::seconds kToCatchUp{3};
constexpr std::chrono::seconds kToTakeLead{10};

// Or could be.
bool is_replicated(const CatalogQueue& queue) {
  return queue.record->type != "classic" || !queue.members.empty();
}

// 0: there is none of this name.
NodeNumber node_of_name(const Call& call, std::string_view name) {
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (node->name == name) return number;
  }
  return {};
}

json::object member_row(std::string_view node, bool leads, bool votes) {
  json::object row{{"Node Name", node},
                   {"Raft State", leads ? "leader" : "follower"},
                   {"Membership", votes ? "voter" : "promotable"}};
  for (const char* name : {"Last Log Index", "Last Written", "Last Applied", "Commit Index",
                           "Snapshot Index", "Term", "Machine Version"}) {
    row[name] = nullptr;
  }
  return row;
}

Answer status_of(const Call& call, const GroupStatus& group) {
  json::array rows;
  for (const ReplicaStatus& replica : group.replicas) {
    json::object row =
        member_row(call.catalog().node_name(replica.node), replica.leads, replica.votes);
    row["Last Log Index"] = row["Last Written"] = replica.last;
    row["Commit Index"] = group.applied;
    row["Last Applied"] = std::min(replica.last, group.applied);
    row["Term"] = group.term;
    if (!replica.leads && !is_online(call, replica.node)) row["Raft State"] = "noproc";
    rows.push_back(std::move(row));
  }
  return json_answer(std::move(rows));
}

// Only the leader knows how far the replicas are. "noproc" is RabbitMQ's word for one that is down.
Answer status_without_leader(const Call& call, const std::vector<MemberId>& members) {
  json::array rows;
  for (const MemberId member : members) {
    const std::string_view name = call.catalog().node_name(node_of(member));
    json::object row = member_row(name.empty() ? "(forgotten)" : name, false, true);
    if (!is_online(call, node_of(member))) row["Raft State"] = "noproc";
    rows.push_back(std::move(row));
  }
  return json_answer(std::move(rows));
}

Reply show_status(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue || !is_replicated(*queue)) return no_such_object();
  if (queue->members.empty()) {
    return json_answer(json::array{member_row(home_of(call, *queue), true, true)});
  }
  if (queue_state(call, *queue) == "minority") return status_without_leader(call, queue->members);
  return Later([&call, id = queue->id, members = queue->members](Respond respond) {
    call.services.ask(id, StatusCall{}, [&call, members, respond](const QueueAnswer& answer) {
      if (answer.status == QueueStatus::kNoLeader) {
        return respond(status_without_leader(call, members));
      }
      respond(answer.status == QueueStatus::kOk ? status_of(call, answer.group) : no_such_object());
    });
  });
}

// ---- whether a replica may go ----

// Empty if the change is safe. The topology has further rules, but knows only which nodes run.
std::string_view danger_of(const Call& call, const ClusterCopies& all,
                           const ChangeReplica& change) {
  const Vhost* vhost = call.catalog().find_vhost(change.vhost);
  const CatalogQueue* queue = vhost ? vhost->find_queue(change.queue) : nullptr;
  if (change.add || change.force || !queue || !is_wanted_on(*queue, change.node)) return {};
  const std::size_t remaining = replica_count(call, *queue) - 1;
  if (remaining == 0) return {};
  const QueueCopies copies = all.of(*queue);
  if (copies.loss_without(change.node) == QueueLoss::Kind::kLastCopy) {
    return "the node has the only finished copy; wait until another replica has caught up, or use "
           "force";
  }
  const auto sound = std::ranges::count_if(queue->members, [&](MemberId member) {
    return node_of(member) != change.node && copies.at(node_of(member)).counts();
  });
  if (!copies.at(change.node).counts() || 2 * static_cast<std::size_t>(sound) > remaining)
    return {};
  return "the remaining replicas would have no running majority that has the messages and can "
         "write; wait for them, remove those that are down first, or use force";
}

Reply when_safe_or_late(Call& call, const std::vector<ChangeReplica>& changes,
                        const SurveyedReply& reply) {
  if (std::ranges::all_of(changes, [](const auto& change) { return change.add || change.force; }))
    return reply(ClusterCopies(call.services, call.catalog()));
  const auto are_safe = [&call, changes](const ClusterCopies& copies) {
    return std::ranges::all_of(changes, [&](const ChangeReplica& change) {
      return danger_of(call, copies, change).empty();
    });
  };
  return after_survey(call, kToCatchUp, are_safe, reply);
}

// ---- one queue ----

// `present`: what the answer is when there is no other node.
Reply change_replica(Call& call, bool add, std::string_view present) {
  auto body = JsonBody::parse(call.request);
  const auto in_query = call.request.parameter("node");  // some clients send no body with DELETE
  if (!body && !in_query) return body.error();
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue || !is_replicated(*queue)) return no_such_object();
  const std::string name = in_query ? std::string(*in_query) : body->text("node");
  if (!in_query && body->faults().any()) return bad_request(body->faults());
  const NodeNumber node = node_of_name(call, name);
  const bool is_alone = call.catalog().nodes().empty();
  if (is_alone && name == call.config().node_name) return bad_request(json::string(present));
  if (node == NodeNumber{}) return bad_request("Node is not a cluster member");
  const bool force = call.request.parameter("force") == "true";
  const ChangeReplica change{queue->record->vhost, queue->record->name, node, add, force};
  return when_safe_or_late(call, {change}, [&call, change](const ClusterCopies& copies) -> Reply {
    const std::string_view danger = danger_of(call, copies, change);
    if (!danger.empty()) return bad_request(json::string(danger));
    return carry_out(call, change, without_content);
  });
}

Reply add_replica(Call& call) {
  return change_replica(call, true, "The node has a replica already");
}
Reply delete_replica(Call& call) {
  return change_replica(call, false, "The last replica of a queue cannot be deleted");
}

QueueCopies copies_of_path(Call& call, const ClusterCopies& copies) {
  const CatalogQueue* queue = queue_of_path(call);
  return queue ? copies.of(*queue) : QueueCopies{};
}

Answer cannot_lead() {
  return bad_request("The node has no replica that can become the leader now");
}

// The leader answers when it begins the transfer, which may still fail.
Reply await_lead(Call& call, NodeNumber node) {
  const auto leads = [&call, node](const ClusterCopies& copies) {
    return copies_of_path(call, copies).leader == node;
  };
  return after_survey(call, kToTakeLead, leads, [leads](const ClusterCopies& copies) {
    return leads(copies) ? no_content() : bad_request("The node has not become the leader in time");
  });
}

Reply transfer_lead(Call& call, QueueId queue, NodeNumber node) {
  return Later([&call, queue, node](const Respond& respond) {
    call.services.ask(queue, TransferCall{node}, [&call, node, respond](const QueueAnswer& answer) {
      if (answer.status != QueueStatus::kOk) return respond(cannot_lead());
      respond_with([&] { return await_lead(call, node); }, respond);
    });
  });
}

Reply move_leader(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue || queue->members.empty()) return no_such_object();
  const NodeNumber node = node_of_name(call, body->text("node"));
  if (body->faults().any()) return bad_request(body->faults());
  if (node == NodeNumber{}) return bad_request("Node is not a cluster member");
  if (call.catalog().nodes().at(node)->drained) return bad_request("Node is in maintenance");
  if (!is_online(call, node)) return bad_request("Node is not running");
  if (!is_wanted_on(*queue, node)) return cannot_lead();
  const auto can_lead = [&call, node](const ClusterCopies& all) {
    const QueueCopies copies = copies_of_path(call, all);
    return copies.leader != NodeNumber{} && copies.at(node).is_current &&
           !all.has_failing_log(node);
  };
  return after_survey(call, kToCatchUp, can_lead,
                      [&call, node, can_lead](const auto& copies) -> Reply {
                        return can_lead(copies) ? transfer_lead(call, queue_of_path(call)->id, node)
                                                : cannot_lead();
                      });
}

// ---- all queues ----

struct QueueChoice {
  Pattern vhosts, queues;
  bool only_even = false;
};

template <typename Visit>
void for_each_replicated(const Call& call, const QueueChoice& wanted, Visit&& visit) {
  for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
    if (!wanted.vhosts.matches(vhost_name)) continue;
    for (const auto& [name, queue] : vhost->queues) {
      if (!is_replicated(*queue) || !wanted.queues.matches(name)) continue;
      const std::size_t members = replica_count(call, *queue);
      if (!wanted.only_even || members % 2 == 0) visit(*queue);
    }
  }
}

json::object result_row(const ChangeReplica& change, std::string_view fault) {
  return {{"vhost", json_text(change.vhost)},
          {"name", json_text(change.queue)},
          {"result", fault.empty() ? "ok" : fault}};
}

// Answers when all are carried out: a list of the queues, with what became of each.
Reply change_all(Call& call, std::vector<ChangeReplica> changes, const ClusterCopies& copies) {
  struct Progress {
    std::size_t left = 0;
    json::array done;
  };
  const auto progress = std::make_shared<Progress>();
  std::erase_if(changes, [&](const ChangeReplica& change) {
    const std::string_view danger = danger_of(call, copies, change);
    if (!danger.empty()) progress->done.push_back(result_row(change, danger));
    return !danger.empty();
  });
  if (changes.empty()) return json_answer(std::move(progress->done));
  progress->left = changes.size();
  return Later([&call, progress, changes = std::move(changes)](const Respond& respond) {
    for (const ChangeReplica& change : changes) {
      submit_logged(call, change, [progress, respond, change](const TopologyAnswer& answer) {
        const std::string fault = answer.refused ? answer.refused->text
                                  : answer.error ? answer.error->text
                                                 : "";
        progress->done.push_back(result_row(change, fault));
        if (--progress->left == 0) respond(json_answer(std::move(progress->done)));
      });
    }
  });
}

Reply change_node(Call& call, bool add) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string strategy = body->optional_text("strategy").value_or("all");
  const auto vhosts = Pattern::compile(body->optional_text("vhost_pattern").value_or(".*"));
  const auto queues = Pattern::compile(body->optional_text("queue_pattern").value_or(".*"));
  if (body->faults().any()) return bad_request(body->faults());
  if (!vhosts) return bad_request(json::string(vhosts.error().message));
  if (!queues) return bad_request(json::string(queues.error().message));
  const NodeNumber node = node_of_name(call, call.name("node"));
  if (node == NodeNumber{}) return no_such_object();
  const bool force = call.request.parameter("force") == "true";
  std::vector<ChangeReplica> changes;
  for_each_replicated(call, {*vhosts, *queues, strategy == "even"}, [&](const CatalogQueue& queue) {
    const bool is_member = queue.members.empty() ? queue.home == node : is_wanted_on(queue, node);
    if (is_member == add) return;
    changes.push_back({queue.record->vhost, queue.record->name, node, add, force});
  });
  return when_safe_or_late(call, changes, std::bind_front(change_all, std::ref(call), changes));
}

Reply grow(Call& call) {
  return change_node(call, true);
}
Reply shrink(Call& call) {
  return change_node(call, false);
}

// Each node is to lead as many queues as the others. Who is asked to may still refuse.
void spread_leaders(Call& call, const ClusterCopies& all,
                    const std::vector<const CatalogQueue*>& queues) {
  std::map<NodeNumber, std::size_t> leads;
  for (const auto& [number, node] : call.catalog().nodes()) {
    if (is_online(call, number) && !node->drained) leads[number] = 0;
  }
  for (const CatalogQueue* queue : queues) {
    const auto leader = leads.find(leader_of(call, *queue));
    if (leader != leads.end()) ++leader->second;
  }
  for (const CatalogQueue* queue : queues) {
    const auto from = leads.find(leader_of(call, *queue));
    if (from == leads.end()) continue;
    auto to = from;
    const QueueCopies copies = all.of(*queue);
    for (const MemberId member : queue->members) {
      if (!copies.at(node_of(member)).counts()) continue;
      const auto other = leads.find(node_of(member));
      if (other != leads.end() && other->second < to->second) to = other;
    }
    if (from->second <= to->second + 1) continue;
    --from->second;
    ++to->second;
    call.services.ask(queue->id, TransferCall{to->first}, [](const QueueAnswer&) {});
  }
}

Answer rebalance_by(Call& call, const ClusterCopies& copies) {
  const std::string_view type = call.request.parameter("type").value_or("all");
  const auto vhosts = Pattern::compile(call.request.parameter("vhost_pattern").value_or(""));
  const auto queues = Pattern::compile(call.request.parameter("queue_pattern").value_or(""));
  if (!vhosts) return bad_request(json::string(vhosts.error().message));
  if (!queues) return bad_request(json::string(queues.error().message));
  if (type != "all" && type != "classic" && type != "quorum" && type != "stream") {
    return bad_request("type must be all, classic, quorum or stream");
  }
  std::vector<const CatalogQueue*> chosen;
  for_each_replicated(call, {*vhosts, *queues}, [&](const CatalogQueue& queue) {
    if (type == "all" || type == queue.record->type) chosen.push_back(&queue);
  });
  spread_leaders(call, copies, chosen);
  return no_content();
}

// Scripts rebalance as soon as a node has returned, when its replicas may still be catching up.
Reply rebalance(Call& call) {
  const auto have_caught_up = [&call](const ClusterCopies& copies) {
    const auto lags = [&call](const QueueCopy& copy) {
      return is_online(call, copy.node) && !copy.is_current;
    };
    for (const auto& [vhost_name, vhost] : call.catalog().vhosts()) {
      for (const auto& [name, queue] : vhost->queues) {
        if (std::ranges::any_of(copies.of(*queue).members, lags)) return false;
      }
    }
    return true;
  };
  return after_survey(call, kToCatchUp, have_caught_up,
                      std::bind_front(rebalance_by, std::ref(call)));
}

Reply reset_statistics(Call& call) {
  call.services.reset_statistics();
  return no_content();
}
Reply reset_statistics_of_node(Call& call) {
  if (call.name("node") != call.config().node_name) return no_such_object();
  call.services.reset_statistics();
  return no_content();
}

}  // namespace

void add_quorum(RouteTable& table) {
  table.add_without_head("/api/queues/quorum/{vhost}/{name}/status",
                         {get(Need::kManagement, show_status)});
  table.add("/api/queues/quorum/{vhost}/{name}/replicas/add",
            {post(Need::kAdministrator, add_replica)});
  table.add("/api/queues/quorum/{vhost}/{name}/replicas/delete",
            {del(Need::kAdministrator, delete_replica)});
  table.add("/api/queues/quorum/replicas/on/{node}/grow", {post(Need::kAdministrator, grow)});
  table.add("/api/queues/quorum/replicas/on/{node}/shrink", {del(Need::kAdministrator, shrink)});
  table.add("/api/coney/queues/{vhost}/{name}/leader", {post(Need::kAdministrator, move_leader)});
  table.add("/api/rebalance/queues", {post(Need::kAdministrator, rebalance)});
  table.add("/api/reset", {at_all_nodes(del(Need::kAdministrator, reset_statistics))});
  table.add("/api/reset/{node}",
            {at_named_node(del(Need::kAdministrator, reset_statistics_of_node))});
}

}  // namespace coney::management
