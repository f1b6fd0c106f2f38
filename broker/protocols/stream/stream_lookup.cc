#include "broker/protocols/stream/stream_lookup.h"

#include <algorithm>
#include <memory>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/super_streams.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {

void begin_patience(ClientScope& client) {
  constexpr std::chrono::seconds kPatience{8};
  client.begin_request(std::chrono::milliseconds(patience_of(CountCall{})) - kPatience);
}

// No stream has a longer name, and such a name must not reach a backend or the log.
bool may_access_stream(ClientScope& client, std::string_view name, Access access) {
  return name.size() > UINT8_MAX ||
         client.passes(check_access(client, queue_question(client.vhost_name(), access, name)));
}

const CatalogQueue* find_permitted_stream(ClientScope& client, std::string_view name,
                                          Access access) {
  if (!may_access_stream(client, name, access)) return nullptr;
  const CatalogQueue* stream = find_stream(client.vhost(), name);
  if (stream && stream->id.valid()) return stream;
  stream ? client.fail_without_home(*stream) : client.fail_without_queue(name);
  return nullptr;
}

void ask_stream(ClientScope& client, const CatalogQueue& stream, StreamCall call,
                std::function<void(const StreamAnswer&)> then) {
  client.ask(stream.id, std::move(call),
             [&client, id = stream.id, record = stream.record,
              then = std::move(then)](const QueueAnswer& answer) {
               if (answer.stream) return then(*answer.stream);
               is_unanswered(id, answer) ? client.fail_without_leader(record->name)
                                         : client.fail_without_queue(record->name);
             });
}

bool has_replica_here(const CatalogQueue& stream, const Shard& shard) {
  return std::ranges::any_of(stream.members, [self = shard.server().cluster.self](MemberId member) {
    return node_of(member) == self;
  });
}

StreamStart start_of(const OffsetSpec& spec) {
  switch (spec.kind) {
    case OffsetSpec::Kind::kFirst:
      return {StreamStart::Kind::kFirst};
    case OffsetSpec::Kind::kLast:
      return {StreamStart::Kind::kLast};
    case OffsetSpec::Kind::kOffset:
      return {StreamStart::Kind::kOffset, spec.value};
    case OffsetSpec::Kind::kTime:
      return {StreamStart::Kind::kTime, spec.value > INT64_MAX ? 0 : spec.value};
    default:
      return {StreamStart::Kind::kNext};
  }
}

StreamPlace place_in(const QueueAnswer& answer, QueueId stream, const Shard& shard) {
  if (!answer.stream) return {};
  const auto seen_from_here = [self = shard.server().cluster.self](NodeNumber node) {
    return node == self ? NodeNumber{} : node;
  };
  const NodeNumber leader = answer.stream->leader;
  StreamPlace place{Code::kOk,
                    leader == NodeNumber{} ? node_of(stream.shard) : seen_from_here(leader)};
  for (const NodeNumber node : answer.stream->replicas)
    place.replicas.push_back(seen_from_here(node));
  return place;
}

namespace {

// Asks all streams at once, and repeats that for those without a leader.
class PlaceSearch : public std::enable_shared_from_this<PlaceSearch> {
 public:
  using Then = std::function<void(const std::vector<StreamPlace>&)>;

  PlaceSearch(ClientScope& client, Names names, Then then)
      : client_(client), names_(std::move(names)), then_(std::move(then)) {}

  void begin_round() {
    awaited_ = 1;
    may_find_more_ = false;
    for (std::size_t index = 0; index != names_.size(); ++index) {
      if (places_[index].code == Code::kStreamNotAvailable) locate(index);
    }
    count_answer();
  }

 private:
  static constexpr std::chrono::milliseconds kLongest{2000}, kBetweenRounds{50};

  void locate(std::size_t index) {
    const CatalogQueue* stream = find_stream(client_.vhost(), names_[index]);
    if (!stream || !client_.shard().is_in_cluster()) {
      places_[index].code = stream ? Code::kOk : Code::kStreamDoesNotExist;
      return;
    }
    if (!stream->id.valid()) return;
    ++awaited_;
    client_.ask(stream->id, StreamCall{LocateStream{}},
                [self = shared_from_this(), index, id = stream->id](const QueueAnswer& answer) {
                  self->places_[index] = place_in(answer, id, self->client_.shard());
                  self->may_find_more_ = self->may_find_more_ || !answer.stream;
                  self->count_answer();
                });
  }

  void count_answer() {
    if (--awaited_ != 0) return;
    if (!may_find_more_ || client_.shard().now() >= deadline_) return then_(places_);
    client_.requests().pause(kBetweenRounds, [self = shared_from_this()] { self->begin_round(); });
  }

  ClientScope& client_;
  const Names names_;
  const Then then_;
  const Shard::Clock::time_point deadline_ = client_.shard().now() + kLongest;
  std::vector<StreamPlace> places_ = std::vector<StreamPlace>(names_.size());
  std::size_t awaited_ = 0;
  bool may_find_more_ = false;
};

}  // namespace

void locate_streams(ClientScope& client, Names names,
                    std::function<void(const std::vector<StreamPlace>&)> then) {
  std::make_shared<PlaceSearch>(client, std::move(names), std::move(then))->begin_round();
}

}  // namespace coney::stream_protocol
