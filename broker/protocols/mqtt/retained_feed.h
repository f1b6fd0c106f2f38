#pragma once
// Gives new subscriptions their retained messages. It puts copies into the client's own queue, page
// by page, so they keep to the client's window and come again if they are not acknowledged. Lives
// in its MqttSession, and is used only on that shard.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/protocols/mqtt/message_conversion.h"
#include "broker/protocols/mqtt/state/mqtt_listings.h"
#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {

class MqttSession;

class RetainedFeed {
 public:
  explicit RetainedFeed(MqttSession& session) : session_(session) {}

  // `filter` is in its routed form. Is called before the binding is made. A client that has too
  // many lookups due is disconnected.
  void add(const std::string& filter);
  // Looks up the first pages, so that nothing that the client publishes after SUBACK is among them.
  // No packet is handled until `then` is called.
  void look_up(const std::function<void()>& then);
  // Follows SUBACK.
  void begin();
  // A lasting session's record carries what has not reached its queues to the next connection.
  void leave_rest_to_successor();
  // Is not null if that rest begins with a page that is on its way, and is set when its queue has
  // it.
  std::shared_ptr<std::atomic<bool>> page_under_way() const {
    return state_ && state_->under_way ? state_->is_page_taken : nullptr;
  }
  void take_rest_of_predecessor();

  // Is called for each delivery with the retain flag. Returns false for a copy that has expired, or
  // that a newer message for its topic has overtaken.
  bool admits(const MqttView& view);
  // The identifier of the subscription that a copy answers, which may be 0. A copy has it in place
  // of its publisher, behind a NUL. Returns nullopt for other messages, and for copies of 0.4.0.
  static std::optional<std::uint32_t> subscription_of(const MqttTrailer& trailer);

 private:
  struct Lookup {
    std::string filter;
    std::string from{};
    std::optional<RetainedPage> page{};
    bool is_tried = false;
  };
  struct State {
    Fifo<Lookup> lookups;
    std::size_t lookup_bytes = 0;  // Of their filters.
    std::size_t held_bytes = 0;    // Of the pages.
    std::size_t queued_pages = 0;  // Their last copies have not come back.
    std::size_t unanswered = 0;    // The last lookups, which wait for their binding and SUBACK.
    std::optional<DueRetained> under_way;  // The page that its queue is not known to have.
    std::shared_ptr<std::atomic<bool>> is_page_taken;
    bool is_feeding = false;
    std::uint64_t saved_at = 0;  // An uptime.
    // The requests that have made bindings, and those of them that a search has followed.
    std::uint64_t requests = 0, followed_requests = 0;
    std::size_t topic_bytes = 0;                             // Of `newest`.
    std::map<std::string, std::size_t, std::less<>> newest;  // The hash of a body, by topic.
  };

  void save_rest();
  void look_up_next(const std::function<void()>& then);
  void note_live(std::string_view topic, std::size_t hash);
  // `then` runs on this shard. With `waits`, no packet is handled until then.
  void ask(const Lookup& lookup, bool waits, std::function<void(std::optional<RetainedPage>)> then);
  void feed();
  void enqueue(QueueId queue, bool keeps_backlog, const mqtt::SubscriptionOptions& options,
               const RetainedPage& page);
  void send(QueueId queue, bool keeps_backlog, const std::vector<MessageRef>& copies);
  void await_empty(QueueId queue);
  void pause(std::uint64_t milliseconds, std::function<void()> then);
  void forget_if_done();

  MqttSession& session_;
  std::unique_ptr<State> state_;  // Is null while there is nothing to do.
};

}  // namespace coney
