#include "broker/queue/replicated/follower_intake.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <variant>

#include "broker/base/log/log.h"
#include "broker/model/message/recent_messages.h"
#include "broker/model/message/stored_message.h"
#include "persistence/groups/queue_operations.h"

namespace coney {
namespace {

constexpr Milliseconds kIgnoreAfterGap = 3000;
// Bytes of entries that even a full disk takes, so that acks and purges can free it.
constexpr std::size_t kAlwaysStored = 4096;

bool adds_messages(const RaftEntry& entry) {
  if (entry.kind != RaftEntry::Kind::kOperations) return false;
  OperationReader reader(*entry.payload);
  while (const QueueOperation* operation = reader.next()) {
    if (std::holds_alternative<PublishOperation>(*operation)) return true;
  }
  return false;
}

}  // namespace

void log_undecodable(const QueueRecord& record, QueuePosition position, std::string_view stored,
                     std::string_view outcome) {
  const std::string cause =
      StoredMessage::is_of_later_version(stored)
          ? fmt::format("its format {} is that of a newer version, so upgrade this node",
                        static_cast<unsigned>(static_cast<unsigned char>(stored.front())))
          : "it is malformed";
  log::error(log::Category::kQueue,
             "queue '{}' in vhost '{}': this replica cannot decode the message at position {} of "
             "level {}: {}; {}",
             record.name, record.vhost, place_of(position),
             static_cast<unsigned>(level_of(position)), cause, outcome);
}

// Only a newer program sends messages of an unknown format, so those of other nodes need no check.
bool FollowerIntake::is_newer(NodeNumber node) const {
  return links_.versions().has(node, link_version::kCurrent + 1);
}

// A message that never enters the log need not stop the replica, which only stays behind.
bool FollowerIntake::refuses_messages(std::string_view operations) {
  OperationReader reader(operations);
  while (const QueueOperation* operation = reader.next()) {
    const auto* publish = std::get_if<PublishOperation>(operation);
    if (!publish || !StoredMessage::is_of_later_version(publish->stored())) continue;
    if (std::exchange(refused_, publish->position) != publish->position)
      log_undecodable(queue_.record(), publish->position, publish->stored(),
                      "the replica stays behind");
    return true;
  }
  return false;
}

// A follower ignores entries that its disk has no room for, or that it could not apply. For a while
// it also ignores the entries after the gap, because a rejection would make the leader send all of
// them again at once.
bool FollowerIntake::stays_behind(const RaftMessage& message, const RaftGroup& raft) {
  if (message.kind != kEngineAppend || raft.needs_snapshot()) return false;
  if (message.index > raft.last()) return queue_.host().uptime() < stays_behind_until_;
  std::size_t bytes = 0;
  for (const RaftEntry& entry : message.list) bytes += entry.payload->size();
  const auto is_refused = [this](const RaftEntry& entry) {
    return entry.kind == RaftEntry::Kind::kOperations && refuses_messages(*entry.payload);
  };
  const bool is_too_new = bytes != 0 && is_newer(node_of(message.from)) &&
                          std::ranges::any_of(message.list, is_refused);
  const bool declines = spares_disk_ && std::ranges::any_of(message.list, adds_messages);
  if (!is_too_new && !declines &&
      (bytes <= kAlwaysStored || queue_.journal().admits_to_entry(bytes)))
    return false;
  stays_behind_until_ = queue_.host().uptime() + kIgnoreAfterGap;
  return true;
}

bool FollowerIntake::declines_part(NodeNumber from, const CopyPart& part) {
  const bool is_small_rest = !spares_disk_ && part.is_last && part.messages->size() < kLargeMessage;
  const bool lacks_disk =
      !is_small_rest && (links_.has_disk_alarm(node_of(links_.member())) ||
                         !queue_.journal().admits_to_entry(part.messages->size()));
  // The remedy is the same as for a full disk: a later snapshot may do without the message.
  return (is_newer(from) && refuses_messages(*part.messages)) || lacks_disk;
}

bool FollowerIntake::spare_disk(bool is_on) {
  if (!std::exchange(spares_disk_, is_on) || is_on) return false;
  stays_behind_until_ = 0;
  return true;
}

}  // namespace coney
