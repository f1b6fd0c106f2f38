#pragma once
// Routes the messages of a session's incoming links, and tells the client their outcomes: accepted
// for a confirm, released if no queue fits, and rejected with the reason. Lives in its session, and
// is used only on the connection's shard.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/client/router.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/protocols/amqp10/incoming_link.h"
#include "broker/queue/core/sparse_window.h"

namespace coney {

class SessionPublisher {
 public:
  // `session` outlives the publisher.
  explicit SessionPublisher(Amqp10Session& session);

  void publish(IncomingLink& link, const IncomingDelivery& delivery);
  // For a message that is handled without the router.
  void accept(const IncomingLink& link, const IncomingDelivery& delivery);
  // Ends the links whose queues have been deleted.
  void check_targets();

  // ---- see ChannelOutput ----
  void confirm(PublishSequence last, bool multiple, bool accepted);
  void note_unroutable();
  void note_refusal(PublishSequence first, std::uint32_t count, QueueId queue, QueueRefusal reason);

 private:
  // A message whose outcome the client has not been told.
  struct Pending {
    std::uint32_t size = 0;  // No message is empty.
    std::uint32_t id = 0;
    std::uint32_t handle = 0, serial = 0;  // Of its link.
    bool settles_second = false;
    bool is_unroutable = false;
    QueueRefusal refusal{};
    QueueId refused_by{};
    bool present() const { return size != 0; }
  };
  // Consecutive deliveries with the same outcome, which one disposition tells.
  struct Run {
    Pending first{};
    std::uint32_t count = 0;
  };

  const LinkTarget* find_target(IncomingLink& link, const IncomingDelivery& delivery);
  bool read_address(std::string_view to);
  void check_and_publish(IncomingLink& link, const IncomingDelivery& delivery,
                         const Envelope& envelope);
  void publish_when_answered(const IncomingLink& link, const IncomingDelivery& delivery);
  MessageRef take_message(IncomingLink& link, const IncomingDelivery& delivery,
                          const Envelope& envelope);
  void refuse(IncomingLink& link, const IncomingDelivery& delivery, const ProtocolError& error);
  void reject(IncomingLink& link, const IncomingDelivery& delivery, Amqp10Error error);

  Pending take_pending(std::uint64_t position);
  void tell(const Run& run);
  Amqp10Error refusal_of(const Pending& pending);
  template <typename Outcome>
  void send_outcome(std::uint32_t first, std::uint32_t count, bool settles_second,
                    const Outcome& outcome);

  Amqp10Session& session_;
  Router& router_;
  PublishedSections sections_;

  std::uint32_t routed_link_ = 0;  // The serial of the link that has published last.
  std::string address_;            // The last message's `to` or subject, if the link needs it.
  std::optional<LinkTarget> addressed_;

  SparseWindow<Pending, 128> pending_;  // The position is the router's sequence minus 1.
  std::uint64_t checked_version_ = 0;   // Of the catalog, in check_targets().
  std::map<QueueId, std::string> refusing_queues_;  // A cache of their names.
  std::string state_;                               // scratch
};

}  // namespace coney
