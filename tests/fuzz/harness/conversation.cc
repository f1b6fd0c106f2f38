#include "tests/fuzz/harness/conversation.h"

#include <algorithm>

namespace coney::fuzz {

Conversation::Conversation(SmallBroker& broker, const Manner& manner)
    : broker_(broker), manner_(manner) {
  if (!manner.has_neighbour) return;
  neighbour_.emplace(broker, "/").consume();
  peers_.push_back(&neighbour_->peer());
}

Peer& Conversation::connect() {
  flush();
  const std::size_t shard = (manner_.shard + clients_.size()) % 2;
  peers_.push_back(&clients_.emplace_back(broker_.connect(manner_.port, shard)));
  return clients_.back();
}

void Conversation::send_login(std::string_view bytes) {
  amqp::fuzz::check(clients_.back().send(bytes), "the broker reads a login");
}

void Conversation::send(const Script& script, std::string_view heartbeat) {
  for (const std::string_view frame : script.frames) {
    send(frame);
    if (frame == heartbeat) pause();
  }
}

// The rounds are limited, because a client can keep the broker busy for ever, for example with
// messages that are dead-lettered in a cycle.
void Conversation::pause() {
  constexpr unsigned kMostPauses = 8, kMostRounds = 32;
  if (++pauses_ > kMostPauses) return;
  flush();
  for (unsigned round = 0; round != kMostRounds && !clients_.back().has_ended(); ++round) {
    const bool has_worked = broker_.catch_up();
    const bool has_answered = read();
    if (!has_worked && !has_answered && !clients_.back().has_unread_output()) return;
  }
}

void Conversation::await(const std::function<bool()>& is_done) {
  flush();
  while (!is_done() && !clients_.back().has_ended()) {
    Peer::await_any(peers_);
    read();
  }
}

void Conversation::hang_up() {
  flush();
  for (Peer& client : clients_) client.end_output();
  while (!std::ranges::all_of(clients_, &Peer::has_ended)) {
    Peer::await_any(peers_);
    read();
  }
  if (neighbour_) neighbour_->expect_answer();
}

void Conversation::flush() {
  for (std::string_view left = unsent_; !left.empty() && !clients_.back().has_ended();) {
    const std::string_view piece =
        left.substr(0, manner_.pieces == 0 ? kLargePiece : manner_.piece_size);
    if (clients_.back().send(piece)) {
      left.remove_prefix(piece.size());
      if (manner_.pieces != 0) --manner_.pieces;
    } else {
      Peer::await_any(peers_, &clients_.back());
      read();
    }
  }
  unsent_.clear();
}

// Returns whether the neighbour has got anything, which it may have answered.
bool Conversation::read() {
  for (Peer& client : clients_) client.read();
  return neighbour_ && neighbour_->read();
}

}  // namespace coney::fuzz
