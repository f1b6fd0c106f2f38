#include "tests/sim/cluster/streams/tracked_name.h"

namespace coney::sim::cluster {

TrackedName& TrackedName::add(World& world, Dice& dice, const Queue& stream, Kind kind) {
  const std::string name = fresh_name(dice, kind == Kind::kOffset ? "reader" : "writer");
  const auto tracked = std::make_shared<TrackedName>(world, stream, kind, name);
  world.tracked_names.push_back(tracked);
  world.lasting_checks.emplace_back([tracked] { tracked->check_at_every_node(); });
  return *tracked;
}

TrackedName::TrackedName(World& world, const Queue& stream, Kind kind, std::string name)
    : world_(world), stream_(stream), kind_(kind), name_(std::move(name)) {
  current_.push_back(&values_[std::nullopt]);
}

void TrackedName::note_sent(std::uint64_t value, std::size_t lane) {
  assert(!was_sent(value));
  const Sent sent{lane, values_.size()};
  current_.push_back(&(values_[value] = sent));
}

void TrackedName::note_stored(Value value) {
  const Sent& stored = values_.at(value);
  outdate([&](const Sent& each) {
    return each.order < stored.order && (each.lane == stored.lane || each.order == 0);
  });
}

void TrackedName::outdate(const std::function<bool(const Sent&)>& is_outdated) {
  for (Sent* each : current_) {
    if (is_outdated(*each)) each->outdated_at = now();
  }
  std::erase_if(current_, [](const Sent* each) { return each->outdated_at != os::kNever; });
}

TrackedName::Value TrackedName::ask(StreamClient& client) const {
  streams::Protocol& protocol = client.protocol();
  const streams::Frame answer = client.await_answer(
      kind_ == Kind::kOffset ? protocol.query_offset(name_, stream_.name)
                             : protocol.query_publishing_id(name_, stream_.name),
      &stream_);
  trace(Verbosity::kMessages, "{} has {} for {}", client.node().name(), answer.value, name_);
  const bool is_known =
      kind_ == Kind::kOffset ? answer.code == streams::Code::kOk : answer.value != 0;
  return is_known ? Value(answer.value) : std::nullopt;
}

void TrackedName::check(const Node& node, Value value, Time asked_at) const {
  const std::string text =
      fmt::format("{} has {} for {} in {}", node.name(), value ? std::to_string(*value) : "nothing",
                  name_, stream_.name);
  const auto found = values_.find(value);
  if (found == values_.end()) violate(4, "{}, which nobody has sent", text);
  if (found->second.outdated_at >= asked_at || world_.may_be_gone(stream_)) return;
  violate(4, "{}, but was known to have a later value at {:.6f} s", text,
          seconds(found->second.outdated_at));
}

// A value that an earlier query has returned has been replaced if this one returns another.
TrackedName::Value TrackedName::query(StreamClient& client) {
  const Time asked_at = now();
  const Value value = ask(client);
  check(client.node(), value, asked_at);
  note_stored(value);
  Sent& found = values_.at(value);
  outdate([&](const Sent& each) { return &each != &found && each.seen_at < asked_at; });
  // Guarantee 16: what an earlier connection has sent does not lower the value any more.
  for (auto& [lower, sent] : values_) {
    if (lower < value && sent.order < found.order)
      sent.outdated_at = std::min(sent.outdated_at, now());
  }
  found.seen_at = std::min(found.seen_at, now());
  return value;
}

void TrackedName::check_backup(StreamClient& client, Time began) const {
  check(client.node(), ask(client), began);
}

void TrackedName::check_at_every_node() {
  if (world_.may_be_gone(stream_)) return;
  for (Node& node : world_.nodes) {
    try {
      StreamClient client(world_, node);
      query(client);
    } catch (const Closed& closed) {
      violate(7, "{} cannot be queried at {}: {}", name_, node.name(), closed.text);
    }
  }
}

}  // namespace coney::sim::cluster
