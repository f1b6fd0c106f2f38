#include "broker/queue/interfaces/queue_journal.h"

#include "broker/model/message/stored_message.h"

namespace coney {

LogPayload QueueJournal::payload(const StoredMessage& stored, const MessageRef& message) {
  LogPayload payload{stored.prefix(), stored.data(), nullptr};
  if (payload.data.size() >= LogPayload::kReferenceFrom) {
    payload.keep = std::make_shared<const MessageRef>(message);
  }
  return payload;
}

}  // namespace coney
