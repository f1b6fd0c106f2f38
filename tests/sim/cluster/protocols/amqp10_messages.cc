#include "tests/sim/cluster/protocols/amqp10_messages.h"

namespace coney::sim::cluster {
namespace {

// No encoder would choose the long form for a short string, so a broker that encodes the section
// anew changes these bytes.
v10::Encoded long_string(std::string_view text) {
  v10::Encoded value{{static_cast<char>(amqp10::code::kString32)}};
  amqp::Encoder(value.bytes).long_string(text);
  return value;
}

v10::Entries annotations_of(const Outgoing& message) {
  v10::Entries entries;
  if (message.delay_ms) entries.emplace_back("x-delay", *message.delay_ms);
  if (message.filter_value) entries.emplace_back("x-stream-filter-value", *message.filter_value);
  for (const auto& [name, text] : message.labels) entries.emplace_back(name, text);
  if (message.deduplication_key)
    entries.emplace_back("x-deduplication-header", *message.deduplication_key);
  return entries;
}

std::optional<amqp10::Header> header_of(const Outgoing& message) {
  amqp10::Header header{message.is_persistent};
  if (message.priority != 0) header.priority = static_cast<std::uint8_t>(message.priority);
  if (message.time_to_live_ms) header.ttl = static_cast<std::uint32_t>(*message.time_to_live_ms);
  return header.durable || header.priority || header.ttl ? std::optional(header) : std::nullopt;
}

std::string key_of_note(const Queue& queue, std::size_t number) {
  return fmt::format("x-opt-{}-{}", queue.name, number);
}

}  // namespace

std::string encode_message(World& world, const Outgoing& message, MessageId id,
                           std::optional<std::string_view> to) {
  const std::size_t first_section = id % 7 == 0 ? message.body.size() / 2 : message.body.size();
  const v10::Encoded message_id = v10::encoded_item(std::uint64_t{id});
  const std::string subject = subject_of(id);
  const v10::Message sections{
      .body = std::string(message.body.substr(0, first_section)),
      .header = header_of(message),
      .annotations = annotations_of(message),
      .properties = amqp10::Properties{amqp10::Value::of(message_id.bytes), {}, to, subject},
      .application_properties = {{"number", static_cast<std::int64_t>(id)},
                                 {"colour", long_string(colour_of(id))}}};
  std::string rest;
  if (first_section != message.body.size())
    rest = v10::Message{std::string(message.body.substr(first_section))}.bare();
  world.bare_messages[id] = std::hash<std::string_view>()(sections.bare() + rest);
  return sections.encoded() + rest;
}

std::string joined_body(const v10::Delivery& delivery) {
  std::string body;
  for (amqp10::Reader sections(delivery.sections().body); sections.ok() && !sections.at_end();)
    body += sections.next().described().data();
  return body;
}

// The simulated shovels speak AMQP 0-9-1.
void check_bare_message(const World& world, const Queue& queue, MessageId id,
                        const v10::Delivery& delivery) {
  const auto found = world.bare_messages.find(id);
  if (found == world.bare_messages.end()) return;
  if (queue.is_target && std::ranges::any_of(world.queues, &Queue::shovelled_to)) return;
  if (found->second != std::hash<std::string_view>()(delivery.sections().bare))
    violate(1, "{} has changed the bare message {}", queue.name, id);
}

v10::Entries Notes::add(MessageId id) {
  std::vector<Time>& notes = queue_.copies[id].notes;
  if (notes.size() == 3) return {};
  added_.emplace(id, notes.size());
  notes.push_back(os::kNever);
  return {{key_of_note(queue_, notes.size() - 1), std::uint64_t{id}}};
}

// A delivery to an older subscription may have been on its way for long.
void Notes::check(MessageId id, const v10::Delivery& delivery) {
  const bool may_repeat = queue_.is_target || world_.ledger[id].is_relayed;
  if (queue_.settings.type != QueueType::kQuorum || may_repeat || world_.may_be_gone(queue_) ||
      world_.has_restored_most_disks || world_.may_have_holes(queue_))
    return;
  std::vector<Time>& notes = queue_.copies[id].notes;
  for (std::size_t n = 0; n != notes.size(); ++n) {
    const amqp10::Value value = delivery.annotation(key_of_note(queue_, n));
    // A message of another protocol keeps the annotation as a header, which is signed.
    if (value.as_integer() == static_cast<std::int64_t>(id)) {
      notes[n] = std::min(notes[n], now());
      seen_.emplace(id, n);
    } else if (!value.is_null()) {
      violate(4, "{} shows message {} with the annotation of another", queue_.name, id);
    } else if (notes[n] < began_ || seen_.contains({id, n})) {
      violate(4, "{} has lost an annotation of message {} that it had shown", queue_.name, id);
    } else if (added_.contains({id, n}) && world_.is_calm_since(began_)) {
      violate(11, "{} has not kept the annotation of message {}", queue_.name, id);
    }
  }
}

}  // namespace coney::sim::cluster
