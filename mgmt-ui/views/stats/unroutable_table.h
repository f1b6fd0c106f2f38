#pragma once
// Messages that fitted no queue: where they were published to, by which key and by whom. The latest
// of them, for an hour. Used by the management's thread; time comes from the caller.

#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "broker/model/stats/stats_event.h"
#include "mgmt-ui/views/stats/history.h"

namespace coney::management {

class UnroutableTable {
 public:
  static constexpr std::size_t kMost = 500;
  static constexpr Millisecond kKept = 3'600'000;

  struct Row {
    Unroutable messages;                            // all since the first
    std::shared_ptr<const ConnectionFacts> sender;  // the last; it may have gone
    Millisecond first_at = 0, last_at = 0;
  };
  // By virtual host, exchange, routing key, user, and the client's name or address: a client that
  // connects again and again is one.
  using Key = std::tuple<std::string, std::string, std::string, std::string, std::string>;

  void add(std::shared_ptr<const ConnectionFacts> sender, const Unroutable& messages,
           Millisecond now);
  void forget_old(Millisecond now);

  const std::map<Key, Row>& rows() const { return rows_; }

 private:
  void make_room();

  std::map<Key, Row> rows_;
};

}  // namespace coney::management
