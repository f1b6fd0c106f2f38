#include "broker/protocols/stomp/stomp_transactions.h"

#include <fmt/format.h>

#include <cassert>

namespace coney {

void StompTransactions::begin(const stomp::Frame& frame) {
  const auto name = frame.find("transaction");
  if (!name) return answers_.refuse(missing_stomp_header(frame, "transaction"));
  const auto [transaction, is_new] = open_.try_emplace(std::string(*name));
  if (!is_new) {
    return answers_.refuse({"Bad transaction", fmt::format("Transaction \"{}\" has begun already\n",
                                                           shown_in_stomp_error(*name))});
  }
  if (make_room(transaction->second, sizeof(Table::value_type) + name->size())) answers_.accept();
}

void StompTransactions::abort(const stomp::Frame& frame) {
  const auto transaction = find(frame);
  if (transaction == open_.end()) return;
  end(transaction);
  answers_.accept();
}

void StompTransactions::commit(const stomp::Frame& frame) {
  const auto transaction = find(frame);
  if (transaction == open_.end()) return;
  committed_ = end(transaction);
  commit_ = std::make_shared<const stomp::KeptFrame>(frame);
  published_before_ = answers_.published();
}

bool StompTransactions::hold(const stomp::Frame& frame) {
  assert(has_to_hold(frame));
  const auto found = find(frame);
  if (found == open_.end()) return false;
  Open& transaction = found->second;
  Kept kept = std::make_shared<const stomp::KeptFrame>(frame);
  if (!make_room(transaction, kept->size())) return false;
  transaction.frames.push_back(std::move(kept));
  transaction.has_messages = transaction.has_messages || frame.command == stomp::Command::kSend;
  return true;
}

bool StompTransactions::commits_messages(const stomp::Frame& frame) const {
  if (frame.command != stomp::Command::kCommit) return false;
  const auto name = frame.find("transaction");
  const auto found = name ? open_.find(*name) : open_.end();
  return found != open_.end() && found->second.has_messages;
}

StompTransactions::Kept StompTransactions::next_committed() {
  assert(is_committing());
  if (committed_.empty()) {
    answers_.begin(std::exchange(commit_, nullptr)->frame());
    answers_.accept_when_confirmed(published_before_);
    return nullptr;
  }
  Kept next = std::move(committed_.front());
  committed_.pop_front();
  return next;
}

// Tells the client if the frame names no open transaction.
StompTransactions::Table::iterator StompTransactions::find(const stomp::Frame& frame) {
  const auto name = frame.find("transaction");
  const auto found = name ? open_.find(*name) : open_.end();
  if (!name) {
    answers_.refuse(missing_stomp_header(frame, "transaction"));
  } else if (found == open_.end()) {
    answers_.refuse({"Bad transaction", fmt::format("Invalid transaction identifier: \"{}\"\n",
                                                    shown_in_stomp_error(*name))});
  }
  return found;
}

// The connection is closed, because a COMMIT must not succeed without the frame that was refused.
bool StompTransactions::make_room(Open& transaction, std::size_t bytes) {
  if (bytes_ > kMostBytes) {
    client_.fail_connection(ReplyCode::kResourceError,
                            fmt::format("open transactions hold more than {} bytes", kMostBytes));
    return false;
  }
  bytes_ += bytes;
  return client_.keep(transaction.share, bytes);
}

std::list<StompTransactions::Kept> StompTransactions::end(Table::iterator transaction) {
  assert(bytes_ >= transaction->second.share.bytes());
  bytes_ -= transaction->second.share.bytes();
  return std::move(open_.extract(transaction).mapped().frames);
}

}  // namespace coney
