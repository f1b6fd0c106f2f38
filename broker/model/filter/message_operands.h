#pragma once
// The fields and application properties of one message after the other, as operands. It also keeps
// the account of the work that a filter spends on the message. Pure; used by one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/filter/operand.h"

namespace coney::filtering {

enum class Field : std::uint8_t {
  // The properties, in their order.
  kMessageId,
  kUserId,
  kTo,
  kSubject,
  kReplyTo,
  kCorrelationId,
  kContentType,
  kContentEncoding,
  kAbsoluteExpiryTime,
  kCreationTime,
  kGroupId,
  kGroupSequence,
  kReplyToGroupId,
  kPriority,
  // The headers of JMS that differ from these, as Qpid JMS shows them.
  kJmsDeliveryMode,
  kJmsPriority,
  kJmsMessageId,
  kJmsCorrelationId,
  kJmsTimestamp,
  kJmsExpiration,
};

// Finds a property by its name, whose words are joined by `separator`, as in "reply-to".
std::optional<Field> find_property(std::string_view name, char separator);

class MessageOperands {
 public:
  // The most work, in about nanoseconds, that one message may cost.
  static constexpr std::uint64_t kMostWork = 5'000'000;

  // Returns the number by which to ask for this application property. Call it before take().
  std::uint32_t add_name(std::string_view name);

  // The operands of a message hold as long as it does, and until the next call.
  void take(const Message& message);
  Operand field(Field field);
  // Returns nullopt if the message has no such application property, or one of no simple type.
  std::optional<Operand> application_property(std::uint32_t number);

  // Call it before doing the work. Returns false, now and for the rest of the message, if the work
  // exceeds the limit and must not be done. Operands mean nothing from then on.
  bool spend(std::uint64_t work) {
    is_exhausted_ = is_exhausted_ || work > kMostWork - work_;
    work_ = is_exhausted_ ? kMostWork : work_ + work;
    return !is_exhausted_;
  }
  std::uint64_t work() const { return work_; }

 private:
  const amqp10::Properties& properties();
  Operand property(Field field);
  Operand jms_id(Field field, std::string& text);
  void read_application_properties();

  std::map<std::string, std::uint32_t, std::less<>> numbers_;
  MessageFields fields_;
  std::vector<std::optional<Operand>> application_properties_;  // By number.
  bool has_read_properties_ = false, has_read_application_properties_ = false;
  std::string jms_message_id_, jms_correlation_id_;  // They are empty until they are asked for.
  std::uint64_t work_ = 0;
  bool is_exhausted_ = false;
};

}  // namespace coney::filtering
