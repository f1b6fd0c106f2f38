#include "tests/sim/cluster/streams/stream_client.h"

#include "tests/sim/cluster/activities/reconnect.h"

namespace coney::sim::cluster {

using streams::Code;
using streams::Key;

StreamClient::StreamClient(World& world, Node& node) : Connection(node, 5552), world_(world) {
  add_proxy_header();
  await("the handshake of the stream protocol",
        [this] { return protocol_.is_open() || protocol_.refusal(); });
  if (const auto code = protocol_.refusal())
    end({403, fmt::format("the handshake has the code {}", static_cast<int>(*code))});
  if (now().count() % 2 == 0) await_answer(protocol_.exchange_versions(), nullptr);
}

void StreamClient::close() {
  await_answer(protocol_.close(), nullptr);
}

void StreamClient::ignore_links() {
  for (auto& [id, link] : links_) link.handler = {};
}

// An alarm on any node may block a publisher.
Time StreamClient::excused_until() const {
  return has_publishers_ ? world_.disturbed.last_held() : Connection::excused_until();
}

// ---- requests ----

streams::Frame StreamClient::await_any_answer(std::uint32_t correlation) {
  await("a request of the stream protocol",
        [&] { return answer_ && answer_->correlation == correlation; });
  return std::exchange(answer_, {}).value();
}

streams::Frame StreamClient::await_answer(std::uint32_t correlation, const Queue* stream) {
  streams::Frame answer = await_any_answer(correlation);
  if (answer.code != Code::kOk && answer.code != Code::kNoOffset) end_by_refusal(answer, stream);
  return answer;
}

// Clients give up on a stream that does not exist, so a fault is no reason for that answer.
void StreamClient::end_by_refusal(const streams::Frame& answer, const Queue* stream) {
  const std::string text = fmt::format("the request {} has the code {}",
                                       static_cast<int>(answer.key), static_cast<int>(answer.code));
  if (stream && world_.may_be_gone(*stream)) end({404, text});
  if (stream && answer.code == Code::kStreamDoesNotExist && !world_.has_lost_data())
    violate(4, "{} says that {} does not exist: {}", node().name(), stream->name, text);
  const bool is_passing =
      answer.code == Code::kStreamNotAvailable || answer.code == Code::kPreconditionFailed ||
      answer.code == Code::kInternalError || answer.code == Code::kStreamDoesNotExist;
  if (stream && !is_passing) violate(11, "at {}, {}", node().name(), text);
  end({541, text});
}

std::uint64_t StreamClient::end_of(const Queue& stream) {
  const streams::Frame answer = await_answer(protocol_.statistics(stream.name), &stream);
  return static_cast<std::uint64_t>(answer.statistics.at("committed_offset") + 1);
}

std::uint64_t StreamClient::begin_of(const Queue& stream) {
  const streams::Frame answer = await_answer(protocol_.statistics(stream.name), &stream);
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(answer.statistics.at("first_chunk_id"), 0));
}

void StreamClient::check_metadata(const Queue& stream) {
  const Time asked_at = now();
  const streams::Frame answer = await_answer(protocol_.metadata({&stream.name, 1}), &stream);
  if (answer.placements.at(stream.name).leader || !world_.is_calm_since(asked_at)) return;
  if (!world_.may_be_gone(stream))
    violate(7, "{} knows no leader of {}", node().name(), stream.name);
}

// ---- links ----

// An id is used again as soon as it is free.
StreamClient::LinkId StreamClient::open_link(Link link,
                                             const std::function<std::uint32_t(LinkId)>& ask) {
  LinkId id = 0;
  while (links_.contains(id)) ++id;
  Link& added = links_[id] = std::move(link);
  await_answer(ask(id), added.stream);
  added.is_open = true;
  return id;
}

StreamClient::LinkId StreamClient::declare_publisher(const Queue& stream, const std::string& name,
                                                     Handler handler) {
  has_publishers_ = true;
  return open_link({&stream, true, std::move(handler)},
                   [&](LinkId id) { return protocol_.declare_publisher(id, stream.name, name); });
}

StreamClient::LinkId StreamClient::subscribe(const Queue& stream, streams::Start start,
                                             std::uint16_t credit,
                                             const streams::Properties& properties,
                                             Handler handler) {
  return open_link({&stream, false, std::move(handler), credit}, [&](LinkId id) {
    return protocol_.subscribe(id, stream.name, start, credit, properties);
  });
}

void StreamClient::end_link(LinkId id) {
  Link& link = links_.at(id);
  link.handler = {};
  if (link.is_open) {
    const streams::Frame answer = await_any_answer(
        link.is_publisher ? protocol_.delete_publisher(id) : protocol_.unsubscribe(id));
    if (answer.code != Code::kOk && link.is_open) end_by_refusal(answer, link.stream);
  }
  links_.erase(id);
}

void StreamClient::top_up(LinkId id, std::uint16_t credit) {
  Link& link = links_.at(id);
  if (link.credit >= credit) return;
  protocol_.credit(id, static_cast<std::uint16_t>(credit - link.credit));
  link.credit = credit;
}

void StreamClient::lose_links(const std::string& stream) {
  trace(Verbosity::kLogs, "{} ends the links to {}", node().name(), stream);
  for (auto& [id, link] : links_) {
    if (link.stream->name != stream || !std::exchange(link.is_open, false)) continue;
    world_.judge({404, "the metadata of " + stream + " has changed"}, began_, link.stream);
  }
}

// ---- frames ----

bool StreamClient::take_frame() try {
  std::optional<streams::Frame> frame = protocol_.take_frame();
  if (frame) handle(std::move(*frame));
  return frame.has_value();
} catch (const std::runtime_error& error) {
  violate(8, "{} breaks a rule of the stream protocol: {}", node().name(), error.what());
}

void StreamClient::handle(streams::Frame frame) {
  if (protocol_.is_open() && frame.size > protocol_.frame_max())
    violate(13, "{} sends a frame of {} bytes", node().name(), frame.size);
  if (frame.is_answer) {
    // Credit is answered only if it has crossed the end of its subscription.
    if (frame.key != Key::kCredit) answer_ = std::move(frame);
  } else if (frame.key == Key::kClose) {
    end({frame.code == Code::kInternalError ? 541 : 320, frame.text});
  } else if (frame.key == Key::kMetadataUpdate) {
    lose_links(frame.text);
  } else if (frame.key != Key::kTune && frame.key != Key::kHeartbeat) {
    pass_to_link(frame);
  }
}

// Entries that have crossed a MetadataUpdate are still refused.
void StreamClient::pass_to_link(const streams::Frame& frame) {
  if (!has_link(frame.id)) {
    if (frame.key == Key::kPublishError) return;
    violate(8, "{} sends the command {} for a link that it has ended or not yet opened",
            node().name(), static_cast<int>(frame.key));
  }
  Link& link = links_.at(frame.id);
  if (frame.key == Key::kDeliver && link.credit-- == 0)
    violate(13, "{} sends a chunk of {} without credit", node().name(), link.stream->name);
  if (link.handler) link.handler(frame);
}

void run_stream_sessions(World& world, Dice& dice, const Queue* stream,
                         const std::function<bool()>& goes_on,
                         const std::function<bool(StreamClient&)>& work) {
  const auto is_wanted = [&] {
    return goes_on() && !(stream && world.is_audited && world.may_be_gone(*stream));
  };
  const auto open = [&](Node& node) { return std::make_unique<StreamClient>(world, node); };
  run_sessions(world, dice, stream, is_wanted, open, [&](StreamClient& client) {
    while (work(client) && is_wanted() && !dice.one_in(3))
      client.serve(now() + os::draw(dice, 0s, 300ms));
    client.ignore_links();
  });
}

}  // namespace coney::sim::cluster
