#include "broker/protocols/stream/publishers.h"

#include <algorithm>

#include "broker/access/rules/super_streams.h"
#include "broker/client/client_tap.h"
#include "broker/client/random_number.h"
#include "broker/config/config.h"
#include "broker/protocols/stream/stream_lookup.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {

// ---- requests ----

bool Publishers::is_free(const DeclarePublisher& request) const {
  const auto has_name = [&request](const auto& each) {
    return each.second.state.reference == request.name &&
           each.second.state.stream == request.stream;
  };
  return !has(request.publisher) &&
         (request.name.empty() || std::ranges::none_of(publishers_, has_name));
}

void Publishers::declare(const DeclarePublisher& request) {
  if (client_.shard().has_disk_alarm()) return wire_.reply(Code::kPreconditionFailed);
  if (!may_access_stream(client_, request.stream, Access::kWrite)) return;
  if (request.name.size() > kLongestReference || !is_free(request))
    return wire_.reply(Code::kPreconditionFailed);
  locate_streams(client_, {request.stream}, [this, request](const auto& places) {
    const CatalogQueue* stream = find_stream(client_.vhost(), request.stream);
    if (!stream) return wire_.reply(Code::kStreamDoesNotExist);
    if (places[0].code != Code::kOk || !stream->id.valid())
      return wire_.reply(Code::kStreamNotAvailable);
    claim_name(request, *stream, places[0].leader);
  });
}

void Publishers::claim_name(const DeclarePublisher& request, const CatalogQueue& stream,
                            NodeNumber leader) {
  if (request.name.empty() ||
      !versions_of(client_.shard().server().cluster.links).all_have(link_version::kEpochs))
    return add(request, stream, leader, 0);
  const std::uint64_t claim = random_number();
  ask_stream(client_, stream, {ClaimName{std::string(request.name), claim}},
             [this, request, leader, claim, id = stream.id](const StreamAnswer& /*answer*/) {
               const CatalogQueue* claimed = find_stream(client_.vhost(), request.stream);
               if (!claimed || claimed->id != id) return wire_.reply(Code::kStreamNotAvailable);
               add(request, *claimed, leader, claim);
             });
}

void Publishers::add(const DeclarePublisher& request, const CatalogQueue& stream, NodeNumber leader,
                     std::uint64_t claim) {
  StreamUse& use = uses_.of(stream);
  if (use.publishers++ == 0) use.leader = leader;
  publishers_.emplace(
      request.publisher,
      Publisher{
          {request.publisher, std::string(request.name), use.name}, ++last_serial_, &use, claim});
  ignored_.reset(request.publisher);
  wire_.reply(Code::kOk);
}

void Publishers::remove(const DeletePublisher& request) {
  const auto publisher = publishers_.find(request.publisher);
  if (publisher == publishers_.end()) return wire_.reply(Code::kPublisherDoesNotExist);
  router_.send_confirms();
  erase(publisher);
  wire_.reply(Code::kOk);
}

Publishers::ById::iterator Publishers::erase(ById::iterator publisher) {
  end_runs();
  --publisher->second.stream->publishers;
  return publishers_.erase(publisher);
}

// ---- to the streams ----

bool Publishers::has_credit() {
  const StreamConfig& config = client_.config().stream;
  const std::size_t needed = is_out_of_credit_ ? std::max(config.credits_for_unblocking, 1U) : 1;
  is_out_of_credit_ = !unconfirmed_.empty() && unconfirmed_ids_ + needed > config.initial_credits;
  return !is_out_of_credit_;
}

// Stream clients expect to publish during a memory alarm, because streams keep little in memory. So
// they go on, with only one batch on its way.
bool Publishers::may_publish(std::uint8_t id) {
  const auto publisher = publishers_.find(id);
  if (publisher == publishers_.end()) return true;
  if (publisher->second.stream->ends_at) return false;
  if (!client_.connection().flow().alarm_reason().empty() && !unconfirmed_.empty()) return false;
  return has_credit();
}

inline bool Publishers::is_acceptable(const Entry& entry) const {
  const Config& config = client_.config();
  if (std::max<std::size_t>(entry.data.size(), entry.unpacked_size) > config.max_message_size)
    return false;
  return !entry.is_batch ||
         (entry.unpacked_size <= config.stream.max_unpacked_batch_size && is_sound_batch(entry));
}

// As in RabbitMQ, the rest of the frame is refused with an entry, so that no later id is stored.
bool Publishers::publish(std::uint8_t id, std::string_view entries, std::uint16_t version) {
  const auto publisher = publishers_.find(id);
  if (publisher == publishers_.end())
    return ignored_[id] || refuse_rest(id, entries, version, Code::kPublisherDoesNotExist);
  OpenRun& open = open_run_of(publisher->second);
  while (!entries.empty()) {
    const std::string_view rest = entries;
    const std::optional<PublishedEntry> next = take_published(entries, version);
    if (!next || !is_acceptable(next->entry)) [[unlikely]]
      return refuse_rest(id, rest, version, Code::kPreconditionFailed);
    if (!open.builder.takes(*next)) send(open);
    open.builder.add(*next);
  }
  return true;
}

bool Publishers::refuse_rest(std::uint8_t id, std::string_view entries, std::uint16_t version,
                             Code code) {
  std::vector<std::uint64_t> ids;
  while (!entries.empty()) {
    const std::optional<PublishedEntry> next = take_published(entries, version);
    if (!next) return false;
    ids.push_back(next->id);
  }
  if (const auto publisher = publishers_.find(id); publisher != publishers_.end()) {
    publisher->second.state.published += ids.size();
    publisher->second.state.errored += ids.size();
  }
  wire_.send_errors(id, ids, code);
  return true;
}

Publishers::OpenRun& Publishers::open_run_of(Publisher& publisher) {
  const auto open = std::ranges::find(open_, publisher.stream,
                                      [](const OpenRun& each) { return each.publisher->stream; });
  if (open != open_.end() && open->publisher == &publisher) return *open;
  OpenRun fresh{&publisher, RunBuilder(publisher.state.reference, publisher.entry_limit)};
  if (open == open_.end()) return open_.emplace_back(std::move(fresh));
  send(*open);
  return *open = std::move(fresh);
}

void Publishers::send(OpenRun& open) {
  if (open.builder.empty()) return;
  Publisher& publisher = *open.publisher;
  RunBuilder::Run run = open.builder.finish(publisher.highest_id, publisher.claim);
  publisher.entry_limit = open.builder.entry_limit();
  publisher.highest_id = std::max(publisher.highest_id.value_or(0), run.ids.back());
  publisher.state.published += run.ids.size();
  ++publisher.unconfirmed_runs;
  unconfirmed_ids_ += run.ids.size();
  if (client_.shard().tap()) [[unlikely]] {
    tap_client(client_.connection(), 0,
               {.kind = MessageStep::Kind::kPublished,
                .queue = publisher.stream->name,
                .reason = "stream"},
               {&run.message, 1});
  }
  const PublishSequence sequence =
      router_.publish_run(publisher.stream->queue, std::move(run.message), run.messages);
  unconfirmed_.emplace_hint(
      unconfirmed_.end(), sequence,
      SentRun{publisher.state.id, publisher.serial, run.messages, std::move(run.ids)});
}

void Publishers::end_runs() {
  for (OpenRun& open : open_) send(open);
  open_.clear();
}

// ---- from the streams ----

void Publishers::settle(PublishSequence sequence, bool multiple, bool accepted) {
  auto run = multiple ? unconfirmed_.begin() : unconfirmed_.find(sequence);
  for (; run != unconfirmed_.end() && run->first <= sequence; run = unconfirmed_.erase(run))
    settle(run->second, accepted);
}

// After a PublishError, a named publisher would go on with higher ids, and the stream would take
// the refused messages for duplicates. After a MetadataUpdate it repeats all of them in order.
void Publishers::settle(const SentRun& run, bool accepted) {
  unconfirmed_ids_ -= run.ids.size();
  router_.count_confirm_of_run(run.messages, accepted);
  const auto found = publishers_.find(run.publisher);
  if (found == publishers_.end() || found->second.serial != run.serial) return;
  Publisher& publisher = found->second;
  --publisher.unconfirmed_runs;
  (accepted ? publisher.state.confirmed : publisher.state.errored) += run.ids.size();
  if (accepted) return wire_.send_confirms(run.publisher, run.ids);
  if (publisher.state.reference.empty())
    return wire_.send_errors(run.publisher, run.ids, Code::kStreamNotAvailable);
  publisher.is_refused = true;
  uses_.end_after_confirms(*publisher.stream, client_.shard().now());
}

// ---- the end of a stream ----

bool Publishers::awaits_confirms(const StreamUse& stream) const {
  return std::ranges::any_of(publishers_, [&stream](const auto& each) {
    return each.second.stream == &stream && each.second.unconfirmed_runs != 0;
  });
}

void Publishers::end_all_of(const StreamUse& stream) {
  router_.send_confirms();
  for (auto each = publishers_.begin(); each != publishers_.end();) {
    const bool ends = each->second.stream == &stream;
    if (ends) ignored_[each->first] = each->second.is_refused;
    each = ends ? erase(each) : std::next(each);
  }
}

std::vector<StreamPublisherState> Publishers::states() const {
  std::vector<StreamPublisherState> states;
  states.reserve(publishers_.size());
  for (const auto& [id, publisher] : publishers_) states.push_back(publisher.state);
  return states;
}

}  // namespace coney::stream_protocol
