#pragma once
// What the managements of a cluster say to each other: their statistics, and requests that only one
// of them can answer. A node is sent nothing before it has said that it listens. Used by the
// management's thread.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "mgmt-ui/api/cluster/shared_statistics.h"
#include "mgmt-ui/api/services/node_request.h"

namespace coney::management {

class OtherNodes {
 public:
  // Of ticks that an answer is waited for: pages go on without a node that stands still.
  static constexpr unsigned kPatienceToRead = 2, kPatienceToChange = 30;

  struct Ports {
    std::function<void(NodeNumber, const std::string&)> send;
    std::function<void(NodeRequest, Respond)> answer;
    // Calls back when share() has got all that this node's shards have counted.
    std::function<void(std::function<void()>)> refresh;
  };
  // `statistics` and `catalog` outlive it.
  OtherNodes(NodeNumber self, Statistics& statistics, const Catalog& catalog, Ports ports)
      : shared_(self, statistics, catalog), ports_(std::move(ports)) {}

  void link_changed(NodeNumber node, bool is_linked);
  void receive(NodeNumber from, std::string_view message);
  void share(std::span<const StatsEvent> events);
  // Once a second.
  void tick();

  // `then` is called once, maybe at once; below, too.
  void ask(NodeNumber node, const NodeRequest& request, ThenNode then);
  // The statistics have what has happened on the others until now.
  void refresh(const std::function<void()>& then);

 private:
  // The first byte of a message. Kinds that a node does not know it passes over.
  enum class Kind : char {
    kListens = 1,
    kBegins,
    kState,
    kNews,
    kRefresh,
    kRequest,
    kAnswer,
    kSums
  };
  struct Question {
    NodeNumber node{};
    std::uint64_t until = 0;  // a tick
    ThenNode then;
  };

  void send(NodeNumber to, Kind kind, const std::string& bytes = {}) const;
  void ask(NodeNumber node, Kind kind, const NodeRequest& request, ThenNode then);
  void welcome(NodeNumber node);
  void answer(NodeNumber from, Kind kind, std::string_view bytes);
  void take_answer(std::string_view bytes);
  void give_up(const std::function<bool(const Question&)>& is_vain);

  SharedStatistics shared_;
  const Ports ports_;
  std::set<NodeNumber> listening_;
  std::set<NodeNumber> telling_;  // whose state has begun to come on the present link
  std::map<NodeNumber, std::uint64_t> changes_;  // of each link: an answer is for one of them
  std::map<std::uint64_t, Question> questions_;
  std::uint64_t last_question_ = 0, ticks_ = 0;
};

}  // namespace coney::management
