#pragma once
// Answers the searches in one vhost's retained messages. All of them share a budget for each turn
// of the shard, so that they hold up nobody else. Lives in its RetainedStore.
//
// In the log, a message expires by the clock of the log's leader.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/keyed_log.h"
#include "broker/protocols/mqtt/state/mqtt_listings.h"

namespace coney {

// Returns a message that expires so much later, if it expires at all.
MessageRef with_later_expiry(MessageRef message, std::int64_t milliseconds);

class RetainedReader {
 public:
  // Nobody but the store owns the log.
  RetainedReader(Shard& shard, KeyedLog& log) : shard_(shard), log_(log) {}

  // See MqttService. With `follows_binding`, that binding gets each message that is stored later.
  void find(RetainedQuery query, std::function<void(std::optional<RetainedPage>)> then,
            bool follows_binding = false);
  void list(std::string parent,
            std::function<void(std::optional<std::vector<RetainedBranch>>)> then);
  // Returns the message of a log entry, by this node's clock. It is null if it has expired.
  MessageRef unexpired(const MessageRef& logged) const;

 private:
  struct Search;
  struct Listing;
  using Work = std::function<std::size_t()>;  // Returns its number of steps.

  void add_work(Work work);
  void do_work();
  std::size_t go_on(const std::shared_ptr<Search>& search);
  void fetch(const std::shared_ptr<Search>& search, const std::string& topic);
  std::size_t go_on(const std::shared_ptr<Listing>& listing);

  Shard& shard_;
  KeyedLog& log_;
  Fifo<Work> work_;
  bool is_working_ = false;
};

}  // namespace coney
