#include "broker/access/rules/super_streams.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <charconv>
#include <set>
#include <tuple>

#include "amqp/wire.h"
#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/access/rules/declared_name.h"
#include "broker/model/arguments/resource_text.h"

namespace coney {
namespace {

constexpr std::string_view kSuperStreamMark = "x-super-stream";
constexpr std::string_view kPartitionOrder = "x-stream-partition-order";
constexpr std::string_view kLocatorOption = "queue-leader-locator";

struct StreamOptionRow {
  std::string_view key;
  bool is_number;
};
constexpr std::array kStreamOptions{StreamOptionRow{"max-length-bytes", true},
                                    StreamOptionRow{"max-age", false},
                                    StreamOptionRow{"stream-max-segment-size-bytes", true},
                                    StreamOptionRow{"initial-cluster-size", true},
                                    StreamOptionRow{"stream-initial-offset", true},
                                    StreamOptionRow{kLocatorOption, false},
                                    StreamOptionRow{"stream-filter-size-bytes", true}};

std::optional<std::int64_t> whole_number_in(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

ProtocolError stream_fault(std::string text) {
  return channel_error(ReplyCode::kPreconditionFailed, std::move(text));
}

// Names and keys have to fit the short strings of AMQP 0-9-1.
bool is_short_text(std::string_view text) {
  return text.size() <= UINT8_MAX && amqp::is_utf8(text);
}

std::optional<std::int64_t> order_of(const BindingRecord& binding) {
  const amqp::Value* order = binding.arguments.find(kPartitionOrder);
  if (!order) return std::nullopt;
  return order->as_string() ? whole_number_in(*order->as_string()) : order->as_integer();
}

// Bindings without an order come last.
std::vector<const BindingRecord*> partition_bindings(const Vhost& vhost, const Exchange& exchange) {
  std::vector<const BindingRecord*> bindings;
  for (const auto& [identity, outgoing] : exchange.outgoing) {
    const BindingRecord& binding = *outgoing.binding;
    if (binding.destination_kind == DestinationKind::kQueue &&
        find_stream(vhost, binding.destination))
      bindings.push_back(&binding);
  }
  std::ranges::sort(bindings, {}, [](const BindingRecord* binding) {
    return std::tuple(order_of(*binding).value_or(INT64_MAX),
                      std::string_view(binding->routing_key),
                      std::string_view(binding->destination));
  });
  return bindings;
}

bool is_marked_as_super_stream(const ExchangeRecord& exchange) {
  const amqp::Value* mark = exchange.arguments.find(kSuperStreamMark);
  return mark && mark->as_bool().value_or(true);
}

// A stream that is bound without an order belongs to somebody who only listens.
std::vector<std::string> own_partitions(const Vhost& vhost, const Exchange& exchange) {
  std::set<std::string> names;
  for (const BindingRecord* binding : partition_bindings(vhost, exchange)) {
    if (order_of(*binding)) names.insert(binding->destination);
  }
  return {names.begin(), names.end()};
}

// These are the permissions for declaring and binding. A backend gets all questions at once.
MaybeError check_super_stream_access(Requester& requester, std::string_view vhost,
                                     std::string_view name,
                                     std::span<const std::string> partitions) {
  MaybeError first;
  const auto check = [&](const Question& question) {
    MaybeError error = check_access(requester, question);
    if (!first) first = std::move(error);
  };
  check(exchange_question(vhost, Access::kConfigure, name));
  check(exchange_question(vhost, Access::kRead, name));
  for (const std::string& partition : partitions) {
    check(queue_question(vhost, Access::kConfigure, partition));
    check(queue_question(vhost, Access::kWrite, partition));
  }
  return first;
}

MaybeError check_partition_names(const SuperStream& stream) {
  if (stream.partitions.size() != stream.binding_keys.size())
    return stream_fault("a super stream needs one binding key for each partition");
  if (!std::ranges::all_of(stream.binding_keys, is_short_text))
    return stream_fault("a binding key has to be UTF-8 of at most 255 bytes");
  std::set<std::string_view> names;
  for (const QueueRecord& partition : stream.partitions) {
    if (auto error = check_stream_name(partition.name)) return error;
    if (!names.insert(partition.name).second)
      return stream_fault("partition '" + partition.name + "' is named twice");
  }
  return std::nullopt;
}

MaybeError check_room_for_partitions(const Vhost& vhost, const SuperStream& stream) {
  if (vhost.has_room_for_queues(stream.partitions.size())) return std::nullopt;
  return stream_fault("cannot declare super stream '" + stream.exchange.name +
                      "': queue limit in vhost '" + stream.exchange.vhost + "' (" +
                      std::to_string(*vhost.record->max_queues) + ") is reached");
}

}  // namespace

// ---- streams ----

MaybeError check_stream_name(std::string_view name) {
  if (name.empty() || !is_short_text(name))
    return stream_fault("the name of a stream has to be UTF-8 of 1 to 255 bytes");
  if (!name.starts_with(kReservedPrefix)) return std::nullopt;
  return stream_fault("stream name '" + std::string(name) + "' contains reserved prefix 'amq.*'");
}

bool is_stream_option(std::string_view key) {
  return std::ranges::find(kStreamOptions, key, &StreamOptionRow::key) != kStreamOptions.end();
}

QueueRecord stream_record(std::string vhost, std::string_view name, const StreamOptions& options) {
  QueueRecord record{std::move(vhost), without_line_ends(name), "stream", true};
  record.arguments.set("x-queue-type", amqp::Value::text(record.type));
  for (const auto& [key, value] : options) {
    const auto row = std::ranges::find(kStreamOptions, key, &StreamOptionRow::key);
    if (row == kStreamOptions.end()) continue;
    const auto number = row->is_number ? whole_number_in(value) : std::nullopt;
    record.arguments.set("x-" + key, number ? amqp::Value::int64(*number)
                                            : amqp::Value::text(value.substr(0, UINT8_MAX)));
  }
  return record;
}

const CatalogQueue* find_stream(const Vhost& vhost, std::string_view name) {
  const CatalogQueue* queue = vhost.find_queue(name);
  return queue && queue->record->type == "stream" ? queue : nullptr;
}

// ---- new super streams ----

SuperStream super_stream_of(const std::string& vhost, std::string_view name,
                            std::span<const std::string> partitions,
                            std::vector<std::string> binding_keys, StreamOptions options) {
  SuperStream stream{{vhost, without_line_ends(name), "direct", true}, {}, std::move(binding_keys)};
  stream.exchange.arguments.set(kSuperStreamMark, amqp::Value::boolean(true));
  options.emplace(options.begin(), kLocatorOption, "balanced");  // A later value replaces it.
  QueueRecord record = stream_record(vhost, "", options);
  for (const std::string& partition : partitions) {
    record.name = without_line_ends(partition);
    stream.partitions.push_back(record);
  }
  return stream;
}

SuperStream super_stream_of(const std::string& vhost, std::string_view name,
                            std::vector<std::string> binding_keys, StreamOptions options) {
  std::vector<std::string> partitions;
  partitions.reserve(binding_keys.size());
  for (const std::string& key : binding_keys) partitions.push_back(std::string(name) + "-" + key);
  return super_stream_of(vhost, name, partitions, std::move(binding_keys), std::move(options));
}

std::vector<std::string> numbered_binding_keys(std::size_t count) {
  std::vector<std::string> keys(count);
  for (std::size_t index = 0; index != count; ++index) keys[index] = std::to_string(index);
  return keys;
}

MaybeError check_partition_count(const Config& config, std::uint64_t count) {
  const std::uint64_t most = config.stream.max_super_stream_partitions.value_or(UINT64_MAX);
  if (count <= most) return std::nullopt;
  return stream_fault("a super stream can have at most " + std::to_string(most) +
                      " partitions; see stream.max_super_stream_partitions");
}

MaybeError check_new_super_stream(Requester& requester, SuperStream& stream) {
  const ExchangeRecord& exchange = stream.exchange;
  const Vhost* vhost = requester.catalog().find_vhost(exchange.vhost);
  assert(vhost);
  if (auto error = check_stream_name(exchange.name)) return error;
  if (auto error = check_partition_count(requester.config(), stream.partitions.size()))
    return error;
  if (auto error = check_partition_names(stream)) return error;
  std::vector<std::string> names;
  names.reserve(stream.partitions.size());
  for (const QueueRecord& partition : stream.partitions) names.push_back(partition.name);
  if (auto error = check_super_stream_access(requester, exchange.vhost, exchange.name, names))
    return error;
  for (QueueRecord& partition : stream.partitions) {
    if (auto error = check_new_queue(requester, partition, false)) return error;
  }
  return check_room_for_partitions(*vhost, stream);
}

MaybeError check_names_are_free(const Vhost& vhost, const SuperStream& stream) {
  if (vhost.find_exchange(stream.exchange.name))
    return stream_fault("there is already an exchange named " + stream.exchange.name);
  for (const QueueRecord& partition : stream.partitions) {
    if (vhost.find_queue(partition.name))
      return stream_fault("there is already a queue named " + partition.name);
  }
  return std::nullopt;
}

AllOrNothing creation_commands(const SuperStream& stream, const std::string& user, ShardId near) {
  assert(stream.partitions.size() == stream.binding_keys.size());
  AllOrNothing all;
  all.commands.emplace_back(DeclareExchange{stream.exchange});
  for (const QueueRecord& partition : stream.partitions)
    all.commands.emplace_back(DeclareQueue{partition, near, {}});
  for (std::size_t index = 0; index != stream.partitions.size(); ++index) {
    BindingRecord binding{stream.exchange.vhost, stream.exchange.name, DestinationKind::kQueue,
                          stream.partitions[index].name, stream.binding_keys[index]};
    binding.arguments.set(kPartitionOrder, amqp::Value::int64(static_cast<std::int64_t>(index)));
    all.commands.emplace_back(Bind{std::move(binding), user, {}, {}});
  }
  return all;
}

// ---- reading super streams ----

std::vector<std::string> partitions_of(const Vhost& vhost, const Exchange& exchange) {
  std::vector<std::string> names;
  for (const BindingRecord* binding : partition_bindings(vhost, exchange))
    names.push_back(binding->destination);
  return names;
}

std::optional<std::uint32_t> partition_index(const Vhost& vhost, std::string_view super_stream,
                                             std::string_view stream) {
  const Exchange* exchange = vhost.find_exchange(super_stream);
  if (!exchange) return std::nullopt;
  const std::vector<const BindingRecord*> bindings = partition_bindings(vhost, *exchange);
  const auto own = std::ranges::find(bindings, stream, &BindingRecord::destination);
  if (own == bindings.end()) return std::nullopt;
  std::optional<std::int64_t> index = order_of(**own);
  if (const std::size_t dash = stream.rfind('-'); !index && dash != std::string_view::npos)
    index = whole_number_in(stream.substr(dash + 1));
  if (!index || *index < 0 || *index > UINT32_MAX) return std::nullopt;
  return static_cast<std::uint32_t>(*index);
}

// ---- deleting super streams ----

MaybeError check_super_stream_deletion(Requester& requester, std::string_view vhost,
                                       std::string_view name) {
  if (auto error = check_access(requester, exchange_question(vhost, Access::kConfigure, name)))
    return error;
  const Vhost* found = requester.catalog().find_vhost(vhost);
  assert(found);
  const Exchange* exchange = found->find_exchange(name);
  if (!exchange) return channel_error(ReplyCode::kNotFound, "no " + exchange_text(name, vhost));
  if (!is_marked_as_super_stream(*exchange->record)) {
    return stream_fault(exchange_text(name, vhost) +
                        " is not a super stream: it lacks the argument x-super-stream");
  }
  if (auto error = check_exchange_deletion(requester, vhost, name)) return error;
  return check_super_stream_access(requester, vhost, name, own_partitions(*found, *exchange));
}

AllOrNothing deletion_commands(const Vhost& vhost, const Exchange& exchange) {
  const ExchangeRecord& record = *exchange.record;
  AllOrNothing all;
  all.commands.emplace_back(DeleteExchange{record.vhost, record.name});
  for (const std::string& name : own_partitions(vhost, exchange))
    all.commands.emplace_back(DeleteQueue{record.vhost, name, vhost.find_queue(name)->stored_id});
  return all;
}

}  // namespace coney
