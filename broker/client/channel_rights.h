#pragma once
// What the user may do on one channel. If a backend's server decides that, the channel remembers
// its grants; see login/permits.h. Lives in its ClientScope; used on the connection's shard only.

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "broker/access/login/permits.h"
#include "broker/client/client_connection.h"

namespace coney {

class ChannelRights {
 public:
  explicit ChannelRights(ClientConnection& connection) : connection_(connection) {}

  // Returns nullopt if the server has not answered this question yet.
  std::optional<bool> find(const Question& question) const;
  // The same, and notes such a question for ask().
  std::optional<bool> decide(const Question& question);
  // What follows "refused for user ..." in the error of a question that was denied.
  std::string refusal_detail(const Question& question) const;

  bool has_questions() const { return asked_ && !asked_->questions.empty(); }
  // Stops the connection's reading until the noted questions are answered, and then calls `again`.
  // While topology commands are in flight, the connection handles the frame again instead.
  void ask(std::function<void()> again);
  void forget_grants();
  // For a caller that cannot wait for a backend.
  void drop_questions() {
    if (asked_) asked_->questions.clear();
  }
  // A queue that the server names keeps its name when its declaration is handled again.
  std::string keep_name(std::string generated);

 private:
  struct Asked {
    Permits permits;
    std::set<std::string> questions;  // Their keys.
    std::string generated_name;
    bool is_waiting = false;
  };

  ClientConnection& connection_;
  std::unique_ptr<Asked> asked_;  // Null until a server is asked.
  Asked& asked();
};

}  // namespace coney
