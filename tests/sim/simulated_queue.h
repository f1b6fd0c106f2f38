#pragma once
// The simplest queue that can be replicated: one level, messages that are numbers, no limits of
// time. It stands for the broker's.

#include <map>
#include <optional>
#include <set>

#include "broker/replication/fronted_group.h"
#include "tests/sim/node.h"

namespace coney::sim {

using MessageNumber = std::uint64_t;

// All that is known of messages outside of the nodes.
struct QueueLedger {
  MessageNumber published = 0;
  std::set<MessageNumber> confirmed, refused, delivered, acknowledged;
  std::map<MessageNumber, QueuePosition> stored;
  std::map<FrontId, std::map<Sequence, QueuePosition>> order;
};

MessageRef encode_number(MessageNumber number);
MessageNumber decode_number(std::string_view bytes);

class SimulatedQueue final : public FrontedQueue {
 public:
  SimulatedQueue(World& world, QueueLedger& ledger) : world_(world), ledger_(ledger) {}
  void belongs_to(FrontedGroup& group) { group_ = &group; }

  bool has(MessageNumber number) const;
  void connection_changed(NodeNumber node, bool connected);

  void apply(const QueueOperation& operation) override;
  std::string image() const override;
  void restore(std::string_view image) override;
  bool is_idle() override { return true; }
  Judgement judge(const PublishRequest& publish) override;
  QueuePosition end(QueueLevel) override { return end_; }
  void lead() override;
  void serve(bool may) override;
  void follow() override {}
  void attach(const FrontId& front, const AttachRequest& request) override;
  void detach(const FrontId& front) override;
  void settle(const FrontId& front, const SettleRequest& request) override;
  void call(const FrontId&, const CallRequest&) override {}
  void credit(const FrontId&, const CreditRequest&) override {}

 private:
  void settle(const FrontId& front, QueuePosition position, Settlement how);

  struct Message {
    MessageNumber number = 0;
    std::uint32_t returned = 0;
    // Only the leader knows:
    bool seen = false;              // it may have been delivered
    bool given = false;             // this leader has delivered it
    bool leaving = false;           // its settlement is under way
    std::optional<FrontId> holder;  // whose consumers have it
  };

  void apply(const PublishOperation& publish);
  void apply(const RefuseOperation&) {}
  void apply(const SettleOperation& settle);
  void apply(const ReturnOperation& given_back);
  void apply(const StateOperation&) {}
  void apply(const HorizonOperation&) {}
  void check_order(const PublishOperation& publish, MessageNumber number);
  void dispatch();

  World& world_;
  QueueLedger& ledger_;
  FrontedGroup* group_ = nullptr;
  std::map<QueuePosition, Message> messages_;
  QueuePosition end_ = 0;
  bool serves_ = false;
  std::set<NodeNumber> links_;
  std::set<NodeNumber> awaited_;  // linked since before it leads, and not attached yet
  std::map<FrontId, int> room_;   // of the consumers of each front
};

}  // namespace coney::sim
