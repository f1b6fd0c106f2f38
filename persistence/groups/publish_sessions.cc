#include "persistence/groups/publish_sessions.h"

#include <algorithm>

#include "persistence/fields.h"

namespace coney {

void PublishSessions::note(const PublishOrigin& origin, Outcome outcome) {
  Session& session = sessions_[origin.proxy.node];
  if (origin.proxy.incarnation != session.incarnation) session = {origin.proxy.incarnation, 0, {}};
  for (; session.answered < origin.answered; ++session.answered)
    if (!session.outcomes.empty()) session.outcomes.pop_front();
  if (origin.sequence <= session.answered) return;
  const std::size_t place = origin.sequence - session.answered - 1;
  if (session.outcomes.size() == place) return session.outcomes.push_back(outcome);
  if (session.outcomes.size() < place) session.outcomes.resize(place + 1, Outcome::kUnknown);
  session.outcomes[place] = outcome;
}

const PublishSessions::Session* PublishSessions::session(const ProxyId& proxy) const {
  const auto found = sessions_.find(proxy.node);
  return found == sessions_.end() || found->second.incarnation != proxy.incarnation
             ? nullptr
             : &found->second;
}

std::optional<PublishSessions::Outcome> PublishSessions::find(const ProxyId& proxy,
                                                              Sequence sequence) const {
  const Session* const known = session(proxy);
  if (!known) return Outcome::kUnknown;
  if (sequence <= known->answered) return std::nullopt;
  const std::size_t place = sequence - known->answered - 1;
  return place < known->outcomes.size() ? known->outcomes[place] : Outcome::kUnknown;
}

void PublishSessions::append_to(std::string& bytes) const {
  FieldWriter fields(bytes);
  fields(sessions_.size());
  for (const auto& [node, session] : sessions_) {
    fields(node);
    fields(session.incarnation);
    fields(session.answered);
    fields(session.outcomes.size());
    for (const Outcome outcome : session.outcomes) fields(outcome);
  }
}

PublishSessions PublishSessions::read(encoding::Cursor& bytes) {
  PublishSessions read;
  for (std::uint64_t left = bytes.varint(); left > 0 && bytes.ok(); --left) {
    Session& session = read.sessions_[static_cast<NodeNumber>(bytes.varint())];
    session.incarnation = bytes.varint();
    session.answered = bytes.varint();
    for (std::uint64_t count = bytes.varint(); count > 0 && bytes.ok(); --count)
      session.outcomes.push_back(static_cast<Outcome>(std::min<std::uint64_t>(bytes.varint(), 2)));
  }
  return read;
}

}  // namespace coney
