#pragma once
// Streams and super streams as the stream protocol, the HTTP API and coneyctl create them. A super
// stream is a direct exchange, to which its partitions are bound with their order. See requester.h
// for the results of the checks.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/access/rules/requester.h"
#include "broker/topology/topology.h"

namespace coney {

// ---- streams ----

// The arguments of a stream without their "x-", such as {"max-age", "1h"}.
using StreamOptions = std::vector<std::pair<std::string, std::string>>;

// For streams and super streams. REQUIRES: the name is without_line_ends().
MaybeError check_stream_name(std::string_view name);
bool is_stream_option(std::string_view key);
// As in RabbitMQ, unknown options are ignored. check_new_queue() refuses the values that are wrong.
QueueRecord stream_record(std::string vhost, std::string_view name, const StreamOptions& options);
// Returns null if there is no such queue, or it is no stream.
const CatalogQueue* find_stream(const Vhost& vhost, std::string_view name);

// ---- new super streams ----

struct SuperStream {
  ExchangeRecord exchange;
  std::vector<QueueRecord> partitions;
  std::vector<std::string> binding_keys;  // One for each partition.
};

// Unless the options name a leader locator, the partitions' leaders are spread over the nodes.
SuperStream super_stream_of(const std::string& vhost, std::string_view name,
                            std::span<const std::string> partitions,
                            std::vector<std::string> binding_keys, StreamOptions options);
// The same with partitions that are named NAME-KEY.
SuperStream super_stream_of(const std::string& vhost, std::string_view name,
                            std::vector<std::string> binding_keys, StreamOptions options);
// The keys "0", "1" and so on. REQUIRES: check_partition_count() has passed the count.
std::vector<std::string> numbered_binding_keys(std::size_t count);

MaybeError check_partition_count(const Config& config, std::uint64_t count);
// Checks the names, the permissions, the arguments and the limits, and completes the partitions'
// records. REQUIRES: the vhost exists.
MaybeError check_new_super_stream(Requester& requester, SuperStream& stream);
// Returns the error if the exchange or a partition exists already.
MaybeError check_names_are_free(const Vhost& vhost, const SuperStream& stream);
// They declare the exchange, then the partitions, and then the bindings.
AllOrNothing creation_commands(const SuperStream& stream, const std::string& user, ShardId near);

// ---- reading super streams; as in RabbitMQ, any exchange is one ----

// Returns the streams that are bound to the exchange, in their order, and once for each binding.
std::vector<std::string> partitions_of(const Vhost& vhost, const Exchange& exchange);
// Returns the order that the stream's binding has, or else the number at the end of its name.
std::optional<std::uint32_t> partition_index(const Vhost& vhost, std::string_view super_stream,
                                             std::string_view stream);

// ---- deleting super streams; only an exchange with x-super-stream is one ----

// If there is no such exchange, the error has ReplyCode::kNotFound. REQUIRES: the vhost exists.
MaybeError check_super_stream_deletion(Requester& requester, std::string_view vhost,
                                       std::string_view name);
// They delete the exchange, and then the streams that are bound to it with an order.
AllOrNothing deletion_commands(const Vhost& vhost, const Exchange& exchange);

}  // namespace coney
