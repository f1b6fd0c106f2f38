#include "broker/model/filter/message_operands.h"

#include <algorithm>
#include <array>
#include <utility>

namespace coney::filtering {
namespace {

constexpr std::array<std::string_view, 13> kPropertyNames{
    "message id",       "user id",          "to",
    "subject",          "reply to",         "correlation id",
    "content type",     "content encoding", "absolute expiry time",
    "creation time",    "group id",         "group sequence",
    "reply to group id"};
constexpr std::uint8_t kDefaultPriority = 4, kHighestJmsPriority = 9;

// The work of reading a message's sections, and of looking at one application property.
constexpr std::uint64_t kWorkOfMessage = 150, kWorkOfEntry = 100;

Operand or_zero(const Operand& operand) {
  return operand.is_unknown() ? Operand::integer(0) : operand;
}

std::string in_hexadecimal(std::string_view bytes, std::string_view digits) {
  std::string text;
  for (const char each : bytes) {
    const auto byte = static_cast<std::uint8_t>(each);
    text += {digits[byte >> 4], digits[byte & 15]};
  }
  return text;
}

bool has_jms_type_prefix(std::string_view id) {
  constexpr std::array<std::string_view, 5> kPrefixes{
      "ID:AMQP_UUID:", "ID:AMQP_ULONG:", "ID:AMQP_BINARY:", "ID:AMQP_STRING:",
      "ID:AMQP_NO_PREFIX:"};
  return std::ranges::any_of(kPrefixes,
                             [id](std::string_view each) { return id.starts_with(each); });
}

// AMQP JMS Mapping 1.0, section 3.2.1.1. Returns an empty text if the id needs no conversion.
std::string converted_jms_id(const amqp10::Value& id, bool needs_prefix) {
  if (const auto number = id.as_unsigned()) return "ID:AMQP_ULONG:" + std::to_string(*number);
  if (const auto bytes = id.as(amqp10::Type::kBinary))
    return "ID:AMQP_BINARY:" + in_hexadecimal(*bytes, "0123456789ABCDEF");
  if (const auto bytes = id.as(amqp10::Type::kUuid)) {
    std::string text = in_hexadecimal(*bytes, "0123456789abcdef");
    for (const std::size_t at : {8U, 13U, 18U, 23U}) text.insert(at, 1, '-');
    return "ID:AMQP_UUID:" + text;
  }
  const std::optional<std::string_view> text = id.as_text();
  if (!text) return {};
  if (has_jms_type_prefix(*text)) return std::string("ID:AMQP_STRING:").append(*text);
  if (!needs_prefix || text->starts_with("ID:")) return {};
  return std::string("ID:AMQP_NO_PREFIX:").append(*text);
}

}  // namespace

std::optional<Field> find_property(std::string_view name, char separator) {
  const auto is_same = [separator](char given, char known) {
    return given == (known == ' ' ? separator : known);
  };
  for (std::size_t index = 0; index != kPropertyNames.size(); ++index) {
    if (std::ranges::equal(name, kPropertyNames[index], is_same)) return static_cast<Field>(index);
  }
  return std::nullopt;
}

std::uint32_t MessageOperands::add_name(std::string_view name) {
  return numbers_.emplace(name, static_cast<std::uint32_t>(numbers_.size())).first->second;
}

void MessageOperands::take(const Message& message) {
  fields_.take(message);
  has_read_properties_ = has_read_application_properties_ = false;
  jms_message_id_.clear();
  jms_correlation_id_.clear();
  is_exhausted_ = false;
  // The sections of other protocols' messages are converted from the header.
  work_ = std::min<std::uint64_t>(kWorkOfMessage + 4 * message.header().size(), kMostWork / 4);
}

// ---- fields ----

Operand MessageOperands::field(Field field) {
  switch (field) {
    case Field::kPriority:
      return Operand::integer(fields_.header().priority.value_or(kDefaultPriority));
    case Field::kJmsPriority:
      return Operand::integer(
          std::min(fields_.header().priority.value_or(kDefaultPriority), kHighestJmsPriority));
    case Field::kJmsDeliveryMode:
      return Operand::text(fields_.header().durable ? "PERSISTENT" : "NON_PERSISTENT");
    case Field::kJmsMessageId:
      return jms_id(field, jms_message_id_);
    case Field::kJmsCorrelationId:
      return jms_id(field, jms_correlation_id_);
    case Field::kJmsTimestamp:
      return or_zero(property(Field::kCreationTime));
    case Field::kJmsExpiration:
      return or_zero(property(Field::kAbsoluteExpiryTime));
    default:
      return property(field);
  }
}

// A publisher may put a compound value in place of an id or a time, and decoding looks at all of
// it.
const amqp10::Properties& MessageOperands::properties() {
  const amqp10::Properties& all = fields_.properties();
  if (std::exchange(has_read_properties_, true)) return all;
  for (const amqp10::Value* value :
       {&all.message_id, &all.correlation_id, &all.absolute_expiry_time, &all.creation_time}) {
    if (value->type() >= amqp10::Type::kList) spend(kWorkOfEntry * value->data().size());
  }
  return all;
}

Operand MessageOperands::property(Field field) {
  const amqp10::Properties& all = properties();
  switch (field) {
    case Field::kMessageId:
      return Operand::of(all.message_id);
    case Field::kUserId:
      return Operand::text(all.user_id);
    case Field::kTo:
      return Operand::text(all.to);
    case Field::kSubject:
      return Operand::text(all.subject);
    case Field::kReplyTo:
      return Operand::text(all.reply_to);
    case Field::kCorrelationId:
      return Operand::of(all.correlation_id);
    case Field::kContentType:
      return Operand::text(all.content_type);
    case Field::kContentEncoding:
      return Operand::text(all.content_encoding);
    case Field::kAbsoluteExpiryTime:
      return Operand::of(all.absolute_expiry_time);
    case Field::kCreationTime:
      return Operand::of(all.creation_time);
    case Field::kGroupId:
      return Operand::text(all.group_id);
    case Field::kGroupSequence:
      return all.group_sequence ? Operand::integer(*all.group_sequence) : Operand{};
    case Field::kReplyToGroupId:
      return Operand::text(all.reply_to_group_id);
    default:
      return {};
  }
}

// `text` keeps a converted id, so that it is converted once for each message.
Operand MessageOperands::jms_id(Field field, std::string& text) {
  const bool is_message_id = field == Field::kJmsMessageId;
  const amqp10::Properties& all = properties();
  const amqp10::Value& id = is_message_id ? all.message_id : all.correlation_id;
  if (text.empty() && spend(50 + 8 * id.data().size())) text = converted_jms_id(id, is_message_id);
  return Operand::text(text.empty() ? id.as_text() : std::string_view(text));
}

// ---- application properties ----

std::optional<Operand> MessageOperands::application_property(std::uint32_t number) {
  if (!has_read_application_properties_) read_application_properties();
  return application_properties_[number];
}

// One pass finds all that the filter may ask for. The first of equal keys counts.
void MessageOperands::read_application_properties() {
  has_read_application_properties_ = true;
  application_properties_.assign(numbers_.size(), std::nullopt);
  std::size_t missing = numbers_.size();
  properties();  // MessageFields reads both sections together.
  amqp10::Items entries = fields_.application_properties().items();
  while (missing != 0 && entries.left() != 0) {
    const std::optional<std::string_view> key = entries.next().as_text();
    const amqp10::Value value = entries.next();
    const bool is_described = value.type() == amqp10::Type::kDescribed;  // Its size is not stored.
    if (!spend(kWorkOfEntry + key.value_or("").size() / 2 +
               (is_described ? value.data().size() : 0)))
      return;
    const auto found = key ? numbers_.find(*key) : numbers_.end();
    if (found == numbers_.end() || application_properties_[found->second]) continue;
    const Operand operand = Operand::of(value);
    if (operand.is_unknown() && !value.is_null()) continue;
    application_properties_[found->second] = operand;
    --missing;
  }
}

}  // namespace coney::filtering
