#pragma once
// Has a replay act on the failed messages that a user has seen. Used by the management's thread.

#include "mgmt-ui/features/messages/inbox/holder.h"
#include "mgmt-ui/features/messages/inbox/message_edit.h"
#include "mgmt-ui/features/messages/inbox/seen_messages.h"
#include "mgmt-ui/features/messages/replay/replay_task.h"

namespace coney::management::inbox {

class InboxTask final : public ReplayTask {
 public:
  // Unless `to` is empty, that queue gets the messages instead of their origin.
  InboxTask(const Call& call, const CatalogQueue& queue, SeenMessages seen, MessageEdit edit,
            std::string to);

  MessagePlace front() const override { return seen_.front(); }
  std::optional<MessagePlace> end() const override { return seen_.end(); }
  std::optional<WayBack> select(const BrowsedMessage& browsed) override;
  void begin_count() override;
  bool accept_count() override;
  MessageRef edited(const MessageRef& message) const override;
  void describe(AuditEvent& event) const override;

 private:
  bool is_redirected() const { return !to_.empty() && to_ != latest_.way.death.queue; }

  Holder holder_;
  const SeenMessages seen_;
  const MessageEdit edit_;
  const std::string to_;
  const std::size_t largest_body_;
  std::optional<SeenMessages> counting_;
  std::vector<std::uint64_t> fingerprints_;  // They are sorted after the count.
  Failure latest_;                           // Of the message that was selected last.
};

}  // namespace coney::management::inbox
