#include "broker/topology/remote_declarations.h"

#include <cassert>

#include "broker/topology/queue_members.h"
#include "broker/topology/stored_changes.h"
#include "broker/topology/topology_state.h"
#include "persistence/fields.h"

namespace coney {

NodeNumber RemoteDeclarations::home_for(const QueueRecord& queue, std::size_t turn) const {
  return choose_home(state_.catalog(), state_.self(), queue, state_.spreads_leaders(),
                     state_.node_states(), turn);
}

bool RemoteDeclarations::concerns(const TopologyCommand& command) const {
  const auto* declare = std::get_if<DeclareQueue>(&command);
  if (!declare || !state_.node_states().versions().all_have(link_version::kRemoteDeclarations))
    return false;
  return home_for(declare->record, 0) != state_.self() ||
         home_for(declare->record, 1) != state_.self();
}

bool RemoteDeclarations::ask(ChangeLog& log, const DeclareQueue& command, const Actor& actor) {
  constexpr std::chrono::seconds kLongestWait{2};
  assert(!pending_);
  has_created_ = false;
  const NodeNumber home = home_for(command.record, turn_++);
  if (home == state_.self()) return false;
  pending_ = Pending{home, {}, ChangeLog::Clock::now() + kLongestWait};
  FieldWriter fields(pending_->content);
  fields(actor.user);
  fields(encode_changes({QueuePut{std::make_shared<const QueueRecord>(command.record)}}));
  for (const std::string& text : {actor.address, actor.client, actor.route}) fields(text);
  send_request(log);
  return true;
}

void RemoteDeclarations::send_request(ChangeLog& log) {
  void_at_.reset();
  sent_at_ = log.position();
  std::string head;
  FieldWriter fields(head);
  fields(Kind::kRequest);
  fields(++number_);
  fields(sent_at_);
  log.send_declaration(pending_->node, head + pending_->content);
}

std::vector<RemoteDeclarations::Request> RemoteDeclarations::work(ChangeLog& log) {
  std::vector<Request> requests;
  for (const auto& [from, message] : log.take_declarations()) receive(log, from, message, requests);
  if (pending_ && ChangeLog::Clock::now() >= pending_->deadline) pending_.reset();
  if (pending_ && void_at_ && log.position() > *void_at_) send_request(log);
  return requests;
}

void RemoteDeclarations::receive(ChangeLog& log, NodeNumber from, std::string_view message,
                                 std::vector<Request>& to) {
  FieldReader fields(message);
  Kind kind{};
  std::uint64_t number = 0;
  fields(kind);
  fields(number);
  if (kind != Kind::kRequest) {
    if (!pending_ || from != pending_->node || number != number_) return;
    if (kind == Kind::kVoid) return void(void_at_ = sent_at_);
    has_created_ = kind == Kind::kCreated;
    return pending_.reset();
  }
  Request request;
  std::string queue;
  fields(request.valid_until);
  fields(request.actor.user);
  fields(queue);
  Actor& actor = request.actor;
  for (std::string* text : {&actor.address, &actor.client, &actor.route}) fields(*text);
  const auto changes = decode_changes(queue);
  const auto* put =
      changes && changes->size() == 1 ? std::get_if<QueuePut>(changes->data()) : nullptr;
  if (!fields.ok() || !put) return;
  request.command = {
      *put->record, local_shard(std::hash<std::string>()(put->record->name) % shards_), {}};
  request.then = [&log, from, number](const TopologyAnswer& answer) {
    std::string reply;
    FieldWriter writer(reply);
    writer(answer.skipped                   ? Kind::kVoid
           : answer.error || answer.existed ? Kind::kNotCreated
                                            : Kind::kCreated);
    writer(number);
    log.send_declaration(from, reply);
  };
  to.push_back(std::move(request));
}

std::optional<ChangeLog::Time> RemoteDeclarations::deadline() const {
  return pending_ ? std::optional(pending_->deadline) : std::nullopt;
}

}  // namespace coney
