#pragma once
// Follows for how long each channel has held messages without acknowledging any, so that a stuck
// consumer is found among others that work. Pure.

#include <map>

#include "mgmt-ui/features/findings/queue_memory.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management::findings {

class ConsumerSilences {
 public:
  void observe(const StatsTables& tables, Millisecond now);
  // Fills in the fields of the sample that describe the queue's consumers.
  void describe(const StatsTables& tables, QueueId queue, QueueSample& sample) const;

 private:
  struct Silence {
    std::uint64_t settled = 0;
    Millisecond since = 0;
  };

  std::map<ChannelId, Silence> channels_;
  Millisecond now_ = 0;
};

}  // namespace coney::management::findings
