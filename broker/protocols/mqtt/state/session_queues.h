#pragma once
// Finds and deletes the queues of MQTT's sessions. Used on any one shard.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/shard/shard.h"

namespace coney {

namespace deletion_reason {
inline constexpr std::string_view kSessionEnded = "its MQTT session has ended";
}  // namespace deletion_reason

// Calls a function when the countdown is destroyed and each function from add() has been called.
class Countdown {
 public:
  explicit Countdown(std::function<void()> then)
      : state_(std::make_shared<State>(State{std::move(then)})) {}
  Countdown(const Countdown&) = delete;
  Countdown& operator=(const Countdown&) = delete;
  ~Countdown() { state_->count_down(); }

  std::function<void()> add() {
    ++state_->left;
    return [state = state_] { state->count_down(); };
  }

 private:
  struct State {
    std::function<void()> then;
    std::size_t left = 1;
    void count_down() {
      if (--left == 0) then();
    }
  };
  std::shared_ptr<State> state_;
};

const CatalogQueue* find_queue_in(Shard& shard, std::string_view vhost, std::string_view name);
// Returns those of the client's two queues that exist and outlive its connection.
std::vector<const CatalogQueue*> lasting_queues(Shard& shard, std::string_view vhost,
                                                std::string_view client_id);
// Routes the message by its own exchange, which may be gone. Includes unreachable queues.
std::vector<const CatalogQueue*> queues_of_message(Shard& shard, std::string_view vhost,
                                                   const Message& message);
// The value of x-expires for this time.
amqp::Value expires_after(std::uint64_t seconds);

// Deletes the queue that has this name now, and never a later one. `then` is also called if the
// deletion has failed.
void delete_session_queue(Shard& shard, const std::string& vhost, const std::string& name,
                          std::function<void()> then);
// Deletes the queue with the command's id, even if this node has yet to learn of it. `then` gets
// false if the deletion has failed or missed its deadline.
void delete_queue_by_id(Shard& shard, DeleteQueue deletion, std::function<void(bool)> then);
// `then` gets true if the queue has no consumer.
void ask_if_unused(Shard& shard, QueueId queue, std::function<void(bool)> then);

// Deletes this very queue when it is called, and never a later one of the same name.
using QueueDeletion = std::function<void(std::function<void()> then)>;
QueueDeletion plan_deletion(Shard& shard, const CatalogQueue& queue);

}  // namespace coney
