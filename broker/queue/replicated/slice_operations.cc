#include "broker/queue/replicated/slice_operations.h"

#include "broker/message/stored_message.h"

namespace coney {

OperationWriter operations_of(const BrowseSlice& slice, PositionRange positions) {
  OperationWriter operations;
  std::uint64_t unreadable = 0;
  for (const BrowsedMessage& each :
       slice.chunk ? messages_of(*slice.chunk, unreadable) : slice.messages) {
    const QueuePosition position = at_level(each.place.level, each.place.position);
    if (position < positions.first || position > positions.last) continue;
    const StoredMessage stored(*each.message);
    operations.add(PublishOperation{position, {}, each.facts, stored.prefix(), stored.data()});
  }
  return operations;
}

}  // namespace coney
