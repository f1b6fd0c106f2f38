#include "mgmt-ui/features/moving/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "mgmt-ui/base/body/row.h"

namespace coney::management::moving_in {
namespace {

using findings::Row;
using State = ComparedQueue::State;

std::uint64_t count_in(const Row& row) {
  return static_cast<std::uint64_t>(std::clamp(row.number(), 0.0, 0x1p53));
}

class QueueJudge {
 public:
  QueueJudge(const moving::MoveOrder& order, const Row& tasks, std::chrono::milliseconds age)
      : order_(order), age_(static_cast<double>(age.count())) {
    for (const Row& task : tasks.items()) {
      tasks_[{task["vhost"].text(), task["stream"].text()}] = task;
      for (const Row& queue : task["queues"].items())
        open_[{task["vhost"].text(), queue["name"].text()}] = queue;
    }
  }

  ComparedQueue judge(const Row& listed) {
    ComparedQueue queue{listed["vhost"].text(), listed["name"].text(), listed["type"].text(), 0,
                        count_in(listed["messages"])};
    const auto vhost = order_.vhosts.find(queue.vhost);
    if (vhost == order_.vhosts.end() || !vhost->second.contains(queue.name)) {
      queue.reason = "the queue is new or temporary; start the move again to include a new one";
      return queue;
    }
    const moving::MovedQueue& moved = vhost->second.at(queue.name);
    queue.at_start = moved.messages_at_start;
    const bool is_stream = moved.way == moving::Way::kStream;
    const Row task = tasks_[{queue.vhost, is_stream ? queue.name : ""}],
              open = open_[{queue.vhost, queue.name}];
    queue.at_rabbitmq = std::max(queue.at_rabbitmq, count_in(open["left"]));
    queue.reason = task["reason"].text();
    if (queue.reason.empty()) queue.reason = open["reason"].text();
    if (is_stream && order_.stream_uris.empty())
      queue.reason = "RabbitMQ lacks the plugin rabbitmq_stream";
    if (!queue.reason.empty()) return queue;
    const bool is_done = is_stream ? task["complete_ms"].exists()
                                   : task.exists() && !open.exists() && queue.at_rabbitmq == 0;
    queue.state = is_done ? State::kDone
                  : open["consumers"].number() != 0 || open["delays"].is(true)
                      ? State::kHasConsumers
                      : State::kMoving;
    queue.is_current = task["complete_ms"].number(age_) < age_;
    return queue;
  }

 private:
  const moving::MoveOrder& order_;
  const double age_;
  std::map<std::pair<std::string, std::string>, Row> tasks_, open_;
};

std::vector<Row> clients_of(const Remote& remote) {
  std::vector<Row> clients = Row(remote.connections).items();
  std::erase_if(clients, [](const Row& each) {
    return each["client_properties"]["connection_name"].text() == moving::kConnectionName;
  });
  return clients;
}

std::vector<std::string> obstacles_beside_queues(const Remote& remote) {
  std::vector<std::string> obstacles;
  if (const std::vector<Row> clients = clients_of(remote); !clients.empty()) {
    obstacles.push_back(fmt::format(
        "Connections to RabbitMQ are still open: {}, such as {} of the user {}.", clients.size(),
        clients.front()["name"].text(), clients.front()["user"].text()));
  }
  for (const Row& node : Row(remote.nodes).items()) {
    if (node["running"].is(false))
      obstacles.push_back(
          fmt::format("The node {} is down, and may have messages.", node["name"].text()));
  }
  for (const Row& each : Row(remote.exchanges).items()) {
    if (each["messages_delayed"].number() == 0) continue;
    obstacles.push_back(fmt::format("The exchange {} ({}) has delayed messages.",
                                    each["name"].text(), each["vhost"].text()));
  }
  return obstacles;
}

}  // namespace

bool has_clients(const Remote& remote) {
  return !clients_of(remote).empty();
}

Comparison compare(const moving::MoveOrder& order, const Remote& remote, const Catalog& own,
                   const boost::json::value& tasks, std::chrono::milliseconds age) {
  if (!remote.error.empty()) return {{}, {remote.error + "."}};
  Comparison result{{}, obstacles_beside_queues(remote)};
  QueueJudge judge(order, Row(tasks), age);
  for (const Row& listed : Row(remote.queues).items()) {
    if (!listed["exclusive"].is(true)) result.queues.push_back(judge.judge(listed));
  }
  std::set<std::pair<std::string, std::string>> written;
  for (const Row& each : Row(remote.stream_publishers).items())
    written.emplace(each["queue"]["vhost"].text(), each["queue"]["name"].text());
  // Only rabbitmq_stream_management names publishers, and only those of the stream protocol.
  std::set<std::string> unknown;
  for (const Row& client : clients_of(remote)) {
    if (!remote.stream_publishers.is_array() || client["protocol"].text() != "stream")
      unknown.insert(client["vhost"].text());
  }
  for (ComparedQueue& queue : result.queues) {
    queue.has_stream_publishers =
        written.contains({queue.vhost, queue.name}) || unknown.contains(queue.vhost);
    const Vhost* vhost = own.find_vhost(queue.vhost);
    if (queue.state != State::kDone || (vhost && vhost->find_queue(queue.name))) continue;
    queue.state = State::kBlocked;
    queue.reason =
        "the queue does not exist on Coney; start the move again, or delete it on RabbitMQ";
  }
  const auto open = std::ssize(result.queues) -
                    std::ranges::count(result.queues, State::kDone, &ComparedQueue::state);
  if (open != 0)
    result.obstacles.push_back(fmt::format("Queues and streams that are not done: {}.", open));
  return result;
}

}  // namespace coney::management::moving_in
