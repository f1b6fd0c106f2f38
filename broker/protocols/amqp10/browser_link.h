#pragma once
// A link whose source has the distribution mode `copy`, as a JMS queue browser asks for. It sends
// the queue's ready messages once, and leaves them in the queue. It holds one slice at a time.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/model/filter/message_filter.h"
#include "broker/protocols/amqp10/outgoing_link.h"
#include "broker/queue/interfaces/browsing.h"

namespace coney {

class BrowserLink final : public OutgoingLink {
 public:
  struct Source {
    QueueId queue;
    std::string filters{};                    // The encoded map of those in force.
    std::unique_ptr<MessageFilter> filter{};  // May be null.
  };
  BrowserLink(Amqp10Session& session, LinkTerms terms, Source source)
      : OutgoingLink(session, std::move(terms)), source_(std::move(source)) {}

  LinkState describe() const override;
  void go_on() override;
  void abandon() override { self_.reset(); }

 private:
  bool send_slice();
  void ask_for_slice();
  void take_slice(BrowseSlice slice);
  void go_on_later();
  // Wraps a task of the shard, so that it is dropped if the link has ended by then.
  template <typename Task>
  auto while_attached(Task task);

  const Source source_;
  std::vector<BrowsedMessage> slice_;
  std::size_t next_in_slice_ = 0;
  std::optional<MessagePlace> next_place_;
  bool is_last_slice_ = false;
  std::shared_ptr<const bool> shard_pin_;  // Is set while a task is awaited.
  std::shared_ptr<const bool> self_ = std::make_shared<const bool>();
};

}  // namespace coney
