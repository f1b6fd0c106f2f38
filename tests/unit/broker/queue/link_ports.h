#pragma once
// The channel's side of a consumer with link credit, for a queue that has a FakeHost.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/queue/interfaces/queue.h"
#include "protocols/amqp10/writer.h"
#include "tests/unit/broker/queue/queue_ports.h"

namespace coney::test {

class TestLink {
 public:
  TestLink(FakeHost& host, ConsumerNumber number)
      : key{{ShardId{0}, 0, 1}, 1, number}, host_(host) {}

  void subscribe(Queue& queue, std::int32_t priority = 0, std::optional<StreamReading> from = {}) {
    const auto gate =
        std::make_shared<ConsumerGate>(ConsumerGate{window, std::make_shared<ChannelLimit>()});
    SubscribeCall call{key, {.gate = gate, .priority = priority, .has_link_credit = true}, nullptr};
    if (from) call.reading = std::make_unique<const StreamReading>(*from);
    queue.call(std::move(call), {.then = [](const QueueAnswer&) {}});
    queue.resume(key);
  }
  void allow(Queue& queue, std::uint64_t limit) {
    read();
    credit.grant.limit = limit;
    queue.grant(key, credit.grant);
  }
  void ask(Queue& queue, bool drain) {
    read();
    credit.grant.question = credit.answered + 1;
    credit.grant.drain = drain;
    queue.grant(key, credit.grant);
  }
  void suspend(Queue& queue, bool is_suspended) {
    read();
    credit.grant.is_suspended = is_suspended;
    queue.grant(key, credit.grant);
  }

  // Takes the deliveries and notices that the host has got, in their order.
  void read() {
    for (; next_notice_ != host_.notices.size(); ++next_notice_) {
      const FakeHost::Notice& each = host_.notices[next_notice_];
      read_deliveries(each.behind);
      if (each.consumer == key) take(each.notice);
    }
    read_deliveries(host_.delivered.size());
  }
  // The bodies and notices since the last call. "3 left" answers a question.
  std::vector<std::string> news() {
    read();
    return std::exchange(news_, {});
  }
  const DeliverMail& last() {
    read();
    return deliveries.back();
  }

  const ConsumerKey key;
  const std::shared_ptr<DeliveryWindow> window = std::make_shared<DeliveryWindow>();
  LinkCredit credit;
  std::vector<DeliverMail> deliveries;

 private:
  void read_deliveries(std::size_t end) {
    for (; next_delivery_ < end; ++next_delivery_) {
      const DeliverMail& mail = host_.delivered[next_delivery_];
      if (mail.consumer != key) continue;
      ++credit.sent;
      deliveries.push_back(mail.one(0));
      news_.emplace_back(mail.messages.front()->body());
    }
  }
  void take(const LinkNotice& notice) {
    if (notice.kind == LinkNotice::Kind::kAvailable) {
      news_.push_back(credit.take(notice) ? std::to_string(notice.available) + " left" : "unasked");
      return;
    }
    const bool is_active = notice.kind == LinkNotice::Kind::kActive;
    if (std::exchange(is_active_, is_active) != is_active)
      news_.emplace_back(is_active ? "active" : "waiting");
  }

  FakeHost& host_;
  std::size_t next_delivery_ = 0, next_notice_ = 0;
  std::optional<bool> is_active_;
  std::vector<std::string> news_;
};

using LinkNews = std::vector<std::string>;

// An encoded map with one annotation.
inline std::string annotation_map(std::string_view key, std::string_view text) {
  std::string map;
  amqp10::Writer to(map);
  const amqp10::Writer::Mark mark = to.begin();
  to.symbol(key);
  to.string(text);
  to.end_map(mark);
  return map;
}

}  // namespace coney::test
