#include "broker/protocols/amqp10/link_attacher.h"

#include <fmt/format.h>

#include "broker/access/rules/declared_name.h"
#include "broker/client/queue_requests.h"
#include "broker/protocols/amqp10/amqp10_session.h"
#include "protocols/limits.h"

// What links of both directions share.

namespace coney {

namespace condition = amqp10::condition;

LinkAttacher::LinkAttacher(Amqp10Session& session) : session_(session), client_(session.scope()) {}

bool LinkAttacher::take(const amqp10::Value& fields) {
  frame_.clear();
  amqp10::Writer(frame_).value(fields);
  attach_ = {};
  if (!amqp10::decode_fields(amqp10::Value::of(frame_), attach_) ||
      attach_.snd_settle_mode > amqp10::kSendsMixed ||
      attach_.rcv_settle_mode > amqp10::kSettlesSecond || !amqp::is_utf8(attach_.name))
    return false;
  if (!check_handle()) return true;
  terms_ = {.handle = attach_.handle,
            .name = std::string(attach_.name),
            .send_mode = attach_.snd_settle_mode,
            .receive_mode = attach_.rcv_settle_mode};
  session_.catch_errors([this](const ProtocolError& error) {
    if (!is_missing_permission(error)) return refuse(to_amqp10_error(error)), true;
    session_.detacher().delete_own_queue(terms_.own_queue);
    return false;
  });
  if (attach_.name.size() > limit::kLinkName) {
    refuse({condition::kInvalidField,
            fmt::format("a link name has at most {} bytes", limit::kLinkName)});
  } else if (attach_.unsettled.items().left() != 0) {
    refuse({condition::kNotImplemented, "Link recovery not supported"});
  } else {
    attach_.role == amqp10::kSender ? attach_target() : attach_source();
  }
  return true;
}

// Returns false if the session has ended.
bool LinkAttacher::check_handle() {
  if (attach_.handle > session_.wire().handle_max()) {
    session_.fail({condition::kFramingError,
                   fmt::format("link handle value ({}) exceeds maximum link handle value ({}); see "
                               "link_max_per_session",
                               attach_.handle, session_.wire().handle_max())});
  } else if (session_.links().find(attach_.handle)) {
    session_.fail({condition::kHandleInUse,
                   fmt::format("handle {} is already associated with a link", attach_.handle)});
  }
  return !session_.closing();
}

// Some clients see a refusal only if the answer has neither terminus.
void LinkAttacher::refuse(const Amqp10Error& error) {
  session_.wire().send(answer());
  session_.detacher().delete_own_queue(terms_.own_queue);
  session_.detacher().send_detach(terms_, error);
}

// The caller adds the termini.
amqp10::Attach LinkAttacher::answer() const {
  const bool sends = attach_.role == amqp10::kReceiver;
  return {.name = attach_.name,
          .handle = attach_.handle,
          .role = !attach_.role,
          .snd_settle_mode = terms_.send_mode,
          .rcv_settle_mode = terms_.receive_mode,
          .initial_delivery_count = sends ? std::optional(0U) : std::nullopt,
          .max_message_size =
              terms_.max_message_size == 0 ? std::nullopt : std::optional(terms_.max_message_size)};
}

// Returns nullopt if the link has been refused.
std::optional<amqp10::Address> LinkAttacher::permitted(std::optional<amqp10::Address> address,
                                                       const amqp10::Symbols& capabilities) {
  // A JMS client says with a capability whether a bare name is a queue or a topic.
  if (address && !terms_.address.starts_with('/') && std::ranges::count(capabilities, "topic") != 0)
    address = amqp10::parse_source("/topic/" + terms_.address);
  if (address && (!address->is_version_1 || client_.config().amqp10.permits_old_addresses))
    return address;
  const char* forms = attach_.role == amqp10::kSender
                          ? "/queues/NAME, /exchanges/NAME or /exchanges/NAME/KEY"
                          : "/queues/NAME";
  refuse({condition::kInvalidField,
          fmt::format("Attach refused: the address {} is not {}. Names and keys are "
                      "percent-encoded UTF-8 of at most 255 bytes, and the default exchange is "
                      "reached through /queues/NAME.",
                      quoted_in_error(terms_.address), forms)});
  return std::nullopt;
}

// Returns false if the link has been refused.
bool LinkAttacher::is_pair() {
  if (attach_.properties.find("paired").value_or(amqp10::Value()).as_bool() == true) return true;
  refuse({condition::kInvalidField, "Link property 'paired' is not set to boolean value 'true'"});
  return false;
}

// ---- queues that an attach declares ----

void LinkAttacher::declare_own_queue(std::string_view prefix, const Then& then) {
  client_.authorise([this, prefix = std::string(prefix), then] {
    const auto declared = [this, then](const QueueCounts& queue) {
      terms_.own_queue = queue.name;
      then();
    };
    declare_queue(client_, {.vhost = client_.vhost_name(), .durable = true, .exclusive = true},
                  declared, prefix);
  });
}

// As in RabbitMQ, the name says whose queue it is, so that permissions can refer to that.
void LinkAttacher::declare_dynamic_queue(const Then& then) {
  constexpr std::size_t kLongestPrefix = 230;
  const std::string prefix = without_line_ends(
      fmt::format("amq.dyn-{}-{}-", client_.connection().identity().container_id, attach_.name));
  declare_own_queue(prefix.size() <= kLongestPrefix ? prefix : "amq.dyn-", [this, then] {
    terms_.address = amqp10::queue_address(terms_.own_queue);
    then();
  });
}

// A temporary topic is a random key of amq.topic, so nothing has to be declared or deleted.
// Returns nullopt if the link has been refused.
std::optional<amqp10::Address> LinkAttacher::make_temporary_topic() {
  if (!client_.config().amqp10.permits_old_addresses) {
    refuse({condition::kNotImplemented,
            "temporary topics need deprecated_features.permit.amqp_address_v1"});
    return std::nullopt;
  }
  terms_.address = "/topic/amq.dyn-" + random_name();
  return amqp10::parse_source(terms_.address);
}

// The queue is durable whatever the terminus says, because it may get durable messages.
void LinkAttacher::declare_if_missing(const std::string& queue, const Then& then) {
  if (client_.vhost().find_queue(queue)) return then();
  if (terms_.address.starts_with("queues/") || terms_.address.starts_with("exchanges/")) {
    return refuse({condition::kInvalidField, "Attach refused: the address " +
                                                 quoted_in_error(terms_.address) +
                                                 " lacks its leading slash"});
  }
  if (queue != without_line_ends(queue))
    return refuse({condition::kInvalidField, "the name of a new queue cannot have line ends"});
  client_.authorise([this, queue, then] {
    declare_queue(client_, {.vhost = client_.vhost_name(), .name = queue, .durable = true},
                  [then](const QueueCounts&) { then(); });
  });
}

}  // namespace coney
