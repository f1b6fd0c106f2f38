#include "broker/protocols/stream/stream_queries.h"

#include <algorithm>
#include <map>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/super_streams.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {

StreamAddress advertised_address(const ClientConnection& connection, bool is_tls) {
  const ServerContext& server = connection.shard().server();
  return server.stream_addresses->of_this_node(server.config.stream, is_tls,
                                               connection.identity().server);
}

// ---- one stream ----

namespace {

// A name that is too long stays so, and is not found.
std::string tracked_name(std::string_view name) {
  return std::string(name.substr(0, kLongestReference + 1));
}

}  // namespace

void StreamQueries::sequence(const QuerySequence& request) {
  const CatalogQueue* stream = find_permitted_stream(client_, request.stream, Access::kRead);
  if (!stream) return;
  ask_stream(client_, *stream, {QueryTracked{Tracked::kPublishingId, tracked_name(request.name)}},
             [this](const StreamAnswer& answer) {
               wire_.reply(QuerySequenceAnswer{.value = answer.value.value_or(0)});
             });
}

void StreamQueries::offset(const QueryOffset& request) {
  const CatalogQueue* stream = find_permitted_stream(client_, request.stream, Access::kRead);
  if (!stream) return;
  offsets_.send_all_of(request.stream);
  ask_stream(client_, *stream, {QueryTracked{Tracked::kOffset, tracked_name(request.name)}},
             [this, names = StoredOffsets::Names(request.stream, tracked_name(request.name))](
                 const StreamAnswer& answer) {
               if (!answer.value) return wire_.reply(Code::kNoOffset);
               offsets_.note_known(names, *answer.value);
               wire_.reply(QueryOffsetAnswer{.value = *answer.value});
             });
}

void StreamQueries::resolve(const ResolveOffset& request) {
  const CatalogQueue* stream = find_permitted_stream(client_, request.stream, Access::kRead);
  if (!stream) return;
  ask_stream(client_, *stream, {FindStart{start_of(request.start)}},
             [this](const StreamAnswer& answer) {
               wire_.reply(ResolveOffsetAnswer{.start = {OffsetSpec::Kind::kOffset, answer.next}});
             });
}

void StreamQueries::statistics(const StreamStats& request) {
  const CatalogQueue* stream = find_permitted_stream(client_, request.stream, Access::kRead);
  if (!stream) return;
  ask_stream(client_, *stream, {FindStart{{StreamStart::Kind::kLast}}},
             [this](const StreamAnswer& last) {
               // Retention may have deleted even the last message. Before the first one, all are
               // -1.
               const auto shown = [&last](QueuePosition offset) {
                 return static_cast<std::int64_t>(std::min(offset + 1, last.extent.end)) - 1;
               };
               wire_.reply(StreamStatsAnswer{
                   .statistics = {
                       {"committed_chunk_id", shown(last.next)},
                       {"committed_offset", shown(last.extent.end - 1)},
                       {"first_chunk_id",
                        last.extent.end == 0 ? -1 : static_cast<std::int64_t>(last.extent.begin)},
                       {"last_chunk_id", shown(last.next)},
                   }});
             });
}

// ---- metadata ----

// A backend is asked about writing only after it has refused reading.
MaybeError StreamQueries::check_read_or_write(Question question) {
  if (question.name.size() > UINT8_MAX) return std::nullopt;  // Nothing has such a name.
  question.access = Access::kRead;
  const std::optional<bool> may_read = client_.decide(question);
  if (may_read == true) return std::nullopt;
  if (!may_read) return access_refusal(client_, question);
  question.access = Access::kWrite;
  return check_access(client_, question);
}

void StreamQueries::metadata(const Metadata& request) {
  Names names = request.streams, refused, permitted;
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  MaybeError first_refusal;
  for (const std::string_view name : names) {
    MaybeError refusal =
        check_read_or_write(queue_question(client_.vhost_name(), Access::kRead, name));
    (refusal ? refused : permitted).push_back(name);
    if (!first_refusal) first_refusal = std::move(refusal);
  }
  if (client_.rights().has_questions()) return;
  // This only logs and audits the refusal, because the answer has a code for each stream.
  if (first_refusal) client_.fail(std::move(*first_refusal));
  locate_streams(client_, permitted,
                 [this, correlation = request.correlation, refused,
                  permitted](const std::vector<StreamPlace>& places) {
                   send_metadata(correlation, refused, permitted, places);
                 });
}

// A broker's reference is its node's number. Every node serves every stream, so this node stands in
// for a leader that advertises no address.
void StreamQueries::send_metadata(std::uint32_t correlation, const Names& refused,
                                  const Names& located, const std::vector<StreamPlace>& places) {
  std::map<NodeNumber, StreamAddress> addresses;
  const auto is_advertised = [this, &addresses](NodeNumber node) {
    if (addresses.contains(node)) return true;
    const std::optional<StreamAddress> address =
        node == NodeNumber{}
            ? advertised_address(client_.connection(), is_tls_)
            : client_.shard().server().stream_addresses->of_other_node(node, is_tls_);
    if (address) addresses.emplace(node, *address);
    return address.has_value();
  };
  MetadataAnswer answer{correlation};
  for (const std::string_view name : refused)
    answer.streams.push_back({name, Code::kAccessRefused});
  for (std::size_t index = 0; index != places.size(); ++index) {
    const StreamPlace& place = places[index];
    StreamPlaces& shown = answer.streams.emplace_back(StreamPlaces{located[index], place.code});
    if (place.code != Code::kOk) continue;
    const NodeNumber leader = is_advertised(place.leader) ? place.leader : NodeNumber{};
    if (is_advertised(leader)) shown.leader = static_cast<std::uint16_t>(leader);
    for (const NodeNumber node : place.replicas) {
      if (node != leader && is_advertised(node))
        shown.replicas.push_back(static_cast<std::uint16_t>(node));
    }
  }
  for (const auto& [node, address] : addresses)
    answer.brokers.push_back({static_cast<std::uint16_t>(node), address.host, address.port});
  wire_.send(answer);
}

// ---- super streams ----

// Returns null if the request has been answered, or has to be repeated.
const Exchange* StreamQueries::find_super_stream(std::string_view name, MaybeError refusal) {
  if (!client_.passes(std::move(refusal))) return nullptr;
  const Exchange* exchange = client_.vhost().find_exchange(name);
  if (!exchange) wire_.reply(Code::kStreamDoesNotExist);
  return exchange;
}

void StreamQueries::route(const Route& request) {
  if (request.super_stream.size() > UINT8_MAX) return wire_.reply(Code::kStreamDoesNotExist);
  const std::string& vhost = client_.vhost_name();
  const Exchange* exchange = find_super_stream(
      request.super_stream,
      check_access(client_, exchange_question(vhost, Access::kWrite, request.super_stream)));
  if (!exchange) return;
  if (request.routing_key.size() > UINT8_MAX) return wire_.reply(Code::kOk);
  RoutingCatalog& catalog = client_.catalog();
  std::vector<QueueId> queues;
  catalog.route(client_.vhost(), *exchange, {.keys = {&request.routing_key, 1}}, queues);
  Names names;
  MaybeError refusal;
  for (const auto& found : {catalog.last_routed(), catalog.last_missed()}) {
    for (const CatalogQueue* queue : found) {
      if (queue->settings->type != QueueType::kStream) continue;
      names.push_back(queue->record->name);
      if (auto error = check_access(client_, queue_question(vhost, Access::kWrite, names.back())))
        refusal = std::move(error);
    }
  }
  if (client_.passes(std::move(refusal))) wire_.reply(RouteAnswer{.names = std::move(names)});
}

void StreamQueries::partitions(const Partitions& request) {
  const std::string& vhost = client_.vhost_name();
  const Exchange* exchange = find_super_stream(
      request.super_stream,
      check_read_or_write(exchange_question(vhost, Access::kRead, request.super_stream)));
  if (!exchange) return;
  const std::vector<std::string> names = partitions_of(client_.vhost(), *exchange);
  MaybeError refusal;
  for (const std::string& name : names) {
    if (auto error = check_read_or_write(queue_question(vhost, Access::kRead, name)))
      refusal = std::move(error);
  }
  if (client_.passes(std::move(refusal)))
    wire_.reply(PartitionsAnswer{.names = {names.begin(), names.end()}});
}

}  // namespace coney::stream_protocol
