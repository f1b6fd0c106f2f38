#pragma once
// The messages that a bridge has got and that have not arrived yet. They stay here when the
// destination refuses them or is lost, so that the source neither counts a failed delivery nor
// changes their order. Pure.

#include <deque>
#include <set>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/message/message.h"

namespace coney {

class Transit {
 public:
  struct Acknowledgement {
    DeliveryTag tag = 0;
    bool multiple = false;
    bool operator==(const Acknowledgement&) const = default;
  };

  // ---- the source ----
  // Null: it is not to be passed on, and counts as arrived. The tag is 0 if the source has settled
  // the message already.
  void add(DeliveryTag tag, MessageRef message);
  // Of what has arrived since the last time.
  std::vector<Acknowledgement> take_acknowledgements();
  DeliveryTag acknowledged() const { return acknowledged_; }
  // It delivers again what was not acknowledged. The messages that it had settled stay here.
  void source_lost();

  // ---- the destination ----
  // Null: nothing may be sent now. Else it is sent, with the next sequence number; valid until the
  // next call.
  const Message* send_next();
  void confirm(PublishSequence sequence, bool multiple, bool accepted);
  void confirm_all() { confirm(confirmed_ + sent_.size(), true, true); }
  // Nothing is sent after a refusal until retry().
  bool is_refused() const { return !refused_.empty(); }
  // Returns whether refused messages wait to be sent again now.
  bool retry();
  void destination_lost();

  std::size_t size() const { return size_; }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t arrived() const { return arrived_; }

 private:
  struct Item {
    DeliveryTag tag = 0;
    MessageRef message;  // null: nothing is left to do for it
    std::uint64_t order = 0;
  };

  void settle(Item& item, bool accepted);
  void drop(Item& item);
  void pass_settled();

  std::deque<Item> waiting_, sent_;
  std::vector<Item> refused_;
  PublishSequence confirmed_ = 0;  // those in front of sent_
  // Begins at one after a failure, and grows with each confirm: a message that the destination
  // never takes does not bring others twice again and again.
  std::size_t window_ = SIZE_MAX / 2;
  std::size_t size_ = 0, bytes_ = 0;
  std::uint64_t added_ = 0, arrived_ = 0;
  std::vector<DeliveryTag> done_;
  DeliveryTag acknowledged_ = 0;  // all up to here
  std::set<DeliveryTag> ahead_;   // and these
};

}  // namespace coney
