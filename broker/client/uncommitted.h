#pragma once
// What a client has asked for in a transaction and not committed yet.

#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/client/open_transactions.h"
#include "broker/model/message/direct_reply.h"
#include "broker/model/message/message.h"
#include "broker/queue/interfaces/queue_call.h"

namespace coney {

struct Uncommitted {
  struct Publish {
    MessageRef message;
    std::vector<QueueId> queues;
    std::vector<DirectReplyAddress> requesters;
    bool mandatory = false;
  };
  bool transactional = false;  // tx.select has come: what is asked for waits here
  std::vector<Publish> publishes;
  std::vector<std::pair<DeliveryTag, Settlement>> settled;
  TransactionShare share{};  // Of the publishes.
};

}  // namespace coney
