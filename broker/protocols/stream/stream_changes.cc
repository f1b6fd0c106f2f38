#include "broker/protocols/stream/stream_changes.h"

#include <memory>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/client/queue_requests.h"
#include "broker/model/arguments/equivalence.h"
#include "broker/protocols/stream/stream_lookup.h"
#include "broker/shard/shard_stats.h"

namespace coney::stream_protocol {
namespace {

StreamOptions options_in(const Properties& arguments) {
  StreamOptions options;
  options.reserve(arguments.size());
  for (const auto& [key, value] : arguments) options.emplace_back(key, value);
  return options;
}

}  // namespace

// ---- streams ----

void StreamChanges::create(const Create& request) {
  QueueRecord record =
      stream_record(client_.vhost_name(), request.stream, options_in(request.arguments));
  if (!client_.passes(check_stream_name(record.name)) ||
      !may_access_stream(client_, record.name, Access::kConfigure) ||
      !client_.passes(check_new_queue(client_, record, false)))
    return;
  if (const CatalogQueue* existing = client_.vhost().find_queue(record.name)) {
    const auto fault = check_queue_equivalence(*existing->record, record, false);
    return fault ? client_.fail(*fault) : wire_.reply(Code::kStreamExists);
  }
  client_.command(DeclareQueue{record, client_.shard().id(), {}}, [this, record](bool existed) {
    existed ? wire_.reply(Code::kStreamExists) : reply_with_leaders({record});
  });
}

void StreamChanges::reply_with_leaders(const std::vector<QueueRecord>& streams) {
  if (ShardStats* stats = client_.shard().stats()) stats->churn().queue_declared += streams.size();
  begin_patience(client_);
  const auto count = [this, left = std::make_shared<std::size_t>(streams.size() + 1)] {
    if (--*left == 0) wire_.reply(Code::kOk);
  };
  for (const QueueRecord& record : streams) {
    const CatalogQueue* stream = find_stream(client_.vhost(), record.name);
    if (stream && stream->id.valid() && client_.shard().is_in_cluster()) {
      client_.ask(stream->id, StreamCall{FindStart{}}, [count](const QueueAnswer&) { count(); });
    } else {
      count();
    }
  }
  count();
}

void StreamChanges::remove(const Delete& request) {
  if (!may_access_stream(client_, request.stream, Access::kConfigure)) return;
  if (!find_stream(client_.vhost(), request.stream)) return wire_.reply(Code::kStreamDoesNotExist);
  delete_queue(client_, std::string(request.stream), {},
               [this](std::uint64_t /*messages*/) { wire_.reply(Code::kOk); });
}

// ---- super streams ----

void StreamChanges::create_super_stream(const CreateSuperStream& request) {
  if (!client_.passes(check_partition_count(client_.config(), request.partitions.size()))) return;
  const std::vector<std::string> partitions(request.partitions.begin(), request.partitions.end());
  SuperStream stream = super_stream_of(client_.vhost_name(), request.name, partitions,
                                       {request.binding_keys.begin(), request.binding_keys.end()},
                                       options_in(request.arguments));
  if (!client_.passes(check_new_super_stream(client_, stream))) return;
  if (check_names_are_free(client_.vhost(), stream)) return wire_.reply(Code::kStreamExists);
  client_.command(creation_commands(stream, client_.user(), client_.shard().id()),
                  [this, stream](bool existed) {
                    existed ? wire_.reply(Code::kStreamExists)
                            : reply_with_leaders(stream.partitions);
                  });
}

void StreamChanges::remove_super_stream(const DeleteSuperStream& request) {
  if (request.name.size() > UINT8_MAX) return wire_.reply(Code::kStreamDoesNotExist);
  if (!client_.passes(check_super_stream_deletion(client_, client_.vhost_name(), request.name)))
    return;
  const Vhost& vhost = client_.vhost();
  client_.command(deletion_commands(vhost, *vhost.find_exchange(request.name)),
                  [this](bool /*existed*/) { wire_.reply(Code::kOk); });
}

}  // namespace coney::stream_protocol
