#pragma once
// The protocol between the management services of a cluster's nodes. It carries statistics, logins,
// and requests that only one node can answer. A node is sent nothing until it has announced that it
// listens. Used by the management's thread.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "mgmt-ui/views/cluster/shared_statistics.h"
#include "mgmt-ui/views/services/node_request.h"

namespace coney::management {

class OtherNodes {
 public:
  // The ticks to wait for an answer, so that a paused node does not block the dashboard.
  static constexpr unsigned kPatienceToRead = 2, kPatienceToChange = 30;
  static constexpr std::size_t kMostUnreadNews = std::size_t{8} << 20;  // Bytes for each node.

  struct Ports {
    std::function<void(NodeNumber, const std::string&)> send;
    std::function<void(NodeRequest, Respond)> answer;
    // Calls back once share() has received all statistics that this node's shards have counted.
    std::function<void(std::function<void()>)> refresh;
    // These give all logins that this node knows, and take those of another node.
    std::function<std::string()> all_logins;
    std::function<void(std::string_view)> merge_logins;
    // These tell the recorder who listens, and hand it what tell_recorder() has sent.
    std::function<void(NodeNumber, bool)> listens = [](NodeNumber, bool) {};
    std::function<void(NodeNumber, std::string_view)> to_recorder = [](NodeNumber,
                                                                       std::string_view) {};
    // The node has called announce_stop().
    std::function<void(NodeNumber)> stops = [](NodeNumber) {};
  };
  // `statistics` and `catalog` must outlive this object.
  OtherNodes(NodeNumber self, Statistics& statistics, const Catalog& catalog, Ports ports)
      : shared_(self, statistics, catalog), ports_(std::move(ports)) {}

  void link_changed(NodeNumber node, bool is_linked);
  void receive(NodeNumber from, std::string_view message);
  void share(std::span<const StatsEvent> events);
  void tell_recorder(NodeNumber node, const std::string& message) const {
    if (listening_.contains(node)) send(node, Kind::kRecorder, message);
  }
  // Tells the other nodes that this one stops in good order.
  void announce_stop() const {
    for (const NodeNumber node : listening_) send(node, Kind::kStops);
  }
  // Is called once a second.
  void tick();

  // Here and in refresh(), `then` is called exactly once, possibly before the method returns.
  void ask(NodeNumber node, const NodeRequest& request, ThenNode then);
  // Calls `then` once the statistics include all that has happened on the other nodes until now.
  void refresh(const std::function<void()>& then);
  // Calls `then` once the other nodes have the logins, or have not answered in time.
  void share_logins(const std::string& news, const std::function<void()>& then);

 private:
  // The first byte of a message. A node ignores kinds that it does not know.
  enum class Kind : char {
    kListens = 1,
    kBegins,
    kState,
    kNews,
    kRefresh,
    kRequest,
    kAnswer,
    kSums,
    kLogins,
    kRecorder,
    kStops,
  };
  struct UnreadNews {
    std::size_t bytes = 0;
    bool is_asked = false, has_gap = false;
  };
  struct Question {
    NodeNumber node{};
    std::uint64_t until = 0;  // The deadline, in ticks.
    ThenNode then;
  };

  void send(NodeNumber to, Kind kind, const std::string& bytes = {}) const;
  void ask(NodeNumber node, Kind kind, const NodeRequest& request, ThenNode then,
           std::optional<std::uint64_t> until = {});
  void welcome(NodeNumber node);
  void send_state(NodeNumber node);
  void send_news(NodeNumber node, const std::string& news);
  void answer(NodeNumber from, Kind kind, std::string_view bytes);
  void take_answer(std::string_view bytes);
  void give_up(const std::function<bool(const Question&)>& should_fail);

  SharedStatistics shared_;
  const Ports ports_;
  std::set<NodeNumber> listening_;
  // The nodes whose snapshot has begun to arrive on the current link.
  std::set<NodeNumber> telling_;
  // Counts the changes of each link, so that an answer is sent only on the link of its request.
  std::map<NodeNumber, std::uint64_t> changes_;
  std::map<std::uint64_t, Question> questions_;
  std::uint64_t last_question_ = 0, ticks_ = 0;
  std::map<NodeNumber, UnreadNews> unread_news_;
};

}  // namespace coney::management
