#pragma once
// The messages in one answer of a browse or a search. Used by the management's thread.

#include <boost/json.hpp>
#include <map>

#include "mgmt-ui/base/body/faults.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

class BrowsedRows {
 public:
  // Reads limit, truncate and encoding from the query. The call outlives the rows, which are full
  // with the message that makes their bodies and headers reach `most_bytes`.
  BrowsedRows(const Call& call, std::uint64_t most_bytes, Faults& faults);

  // The reference lives until the next call.
  boost::json::object& add(QueueId queue, const BrowsedMessage& each);
  bool has_room() const { return rows_.size() < most_rows_ && bytes_ < most_bytes_; }
  boost::json::array take() { return std::move(rows_); }

 private:
  boost::json::object consumer(QueueId queue, const ConsumerKey& key);

  const Call& call_;
  const std::uint64_t most_bytes_, most_rows_, truncate_;
  bool base64_ = false;
  boost::json::array rows_;
  std::uint64_t bytes_ = 0;
  std::optional<QueueId> queue_of_tags_;
  std::map<ConsumerKey, std::string> tags_;
};

}  // namespace coney::management
