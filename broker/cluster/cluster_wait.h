#pragma once
// What a starting node waits for, as it tells the log and the operator. Plain values.

#include <functional>
#include <string>
#include <vector>

namespace coney {

struct AwaitedNode {
  std::string name;
  bool is_reachable = false;  // The node runs and has proved the secret.
  std::string state;          // Its answer, or why there is none.

  bool operator==(const AwaitedNode&) const = default;
};

struct ClusterWait {
  std::string goal;  // Completes the sentence "The node is ...".
  std::vector<AwaitedNode> nodes;

  bool operator==(const ClusterWait&) const = default;
};

inline std::string to_string(const ClusterWait& wait) {
  std::string text = wait.goal;
  for (const AwaitedNode& node : wait.nodes) {
    text.append("; ").append(node.name).append(": ").append(node.state);
  }
  return text;
}

// Both functions are called on the waiting thread.
struct WaitObserver {
  std::function<bool()> should_stop;
  // Is called about once a second, from the first second of a wait on.
  std::function<void(const ClusterWait&)> report;
};

}  // namespace coney
