// GET /api/coney/streams: the streams as /api/queues lists them, with their largest lag and their
// super stream. By name, the partitions of a super stream stand together and in their order.
#include <fmt/format.h>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/findings/stream_watch.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/object_statistics.h"
#include "mgmt-ui/rabbitmq/resources/queue_order.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"

namespace coney::management {

namespace json = boost::json;

namespace {

struct ListedStream {
  QueueEntry entry;
  std::string_view super_stream{};  // Is empty unless the stream is a partition.
  std::int64_t partition_order = 0;
};

// Of several super streams, the first by name counts.
ListedStream listed_stream(const QueueEntry& entry) {
  ListedStream listed{entry};
  for (const BindingPtr& binding : entry.queue->incoming) {
    const amqp::Value* value = binding->arguments.find("x-stream-partition-order");
    const std::optional<std::int64_t> order = value ? value->as_integer() : std::nullopt;
    if (order && (listed.super_stream.empty() || binding->source < listed.super_stream))
      listed = {entry, binding->source, *order};
  }
  return listed;
}

class ListedStreamRows final : public RowSource {
 public:
  ListedStreamRows(const Call& call, std::span<const QueueEntry> queues) : call_(call) {
    for (const QueueEntry& entry : queues) {
      if (entry.record()->type == "stream" && call.sees(entry.record()->vhost))
        streams_.push_back(listed_stream(entry));
    }
  }

  std::size_t size() const override { return streams_.size(); }
  std::string_view name(std::size_t row) const override {
    return streams_[row].entry.record()->name;
  }
  OtherNames other_names(std::size_t row) const override { return {streams_[row].super_stream}; }
  json::object make(std::size_t row, const Columns& columns) const override {
    const ListedStream& stream = streams_[row];
    json::object made = queue_row(call_, stream.entry, columns);
    if (!without_statistics(call_))
      put_queue_statistics(call_, *stream.entry.queue, columns, QueueView::kShort, made);
    if (const auto lag = largest_lag(stream)) made["largest_lag"] = *lag;
    if (!stream.super_stream.empty()) made["super_stream"] = json_text(stream.super_stream);
    return made;
  }
  SortKey key(std::size_t row, std::string_view column) const override {
    const ListedStream& stream = streams_[row];
    if (column == "name") return place_by_name(stream);
    if (column == "vhost") return stream.entry.record()->vhost + '\0' + place_by_name(stream);
    if (column == "largest_lag") {
      const auto lag = largest_lag(stream);
      return lag ? static_cast<double>(*lag) : -1.0;
    }
    if (!order_) order_.emplace(call_, column);
    return order_->key(stream.entry);
  }

 private:
  static std::string place_by_name(const ListedStream& stream) {
    const QueueRecord& record = *stream.entry.record();
    if (stream.super_stream.empty()) return record.name;
    return fmt::format("{1}{0}{2}{0}{3:020}", '\0', stream.super_stream, record.vhost,
                       stream.partition_order);
  }
  std::optional<std::uint64_t> largest_lag(const ListedStream& stream) const {
    const findings::StreamWatch* watch = call_.services.stream_watch();
    return watch ? watch->largest_lag(*stream.entry.queue) : std::nullopt;
  }

  const Call& call_;
  std::vector<ListedStream> streams_;
  mutable std::optional<QueueOrder> order_;  // Of the column that key() is asked for.
};

Answer all_listed_streams(const Call& call) {
  return list(call.request, ListedStreamRows(call, call.directory.queues()));
}

Answer listed_streams_of_vhost(const Call& call) {
  const Vhost* vhost = call.vhost();
  return vhost ? list(call.request, ListedStreamRows(call, call.directory.queues(*vhost)))
               : no_such_object();
}

template <Answer (*answer)(const Call&)>
Reply with_fresh_lags(Call& call) {
  findings::StreamWatch* watch = call.services.stream_watch();
  if (!watch) return answer(call);
  return Later([&call, watch](const Respond& respond) {
    watch->refresh(findings::StreamWatch::Wanted::kAll, [&call, respond](bool /*is_complete*/) {
      respond_with([&call] { return answer(call); }, respond);
    });
  });
}

}  // namespace

void add_stream_list(RouteTable& table) {
  table.add("/api/coney/streams", {get(Need::kManagement, with_fresh_lags<all_listed_streams>)});
  table.add("/api/coney/streams/{vhost}",
            {get(Need::kManagement, with_fresh_lags<listed_streams_of_vhost>)});
}

}  // namespace coney::management
