#pragma once
// The transactions of a STOMP connection. As in RabbitMQ, a transaction only holds its SEND, ACK
// and NACK frames back, and COMMIT has them handled in order. Errors go to the client. Lives in its
// StompChannel, and is used only on the connection's shard.

#include <list>
#include <map>
#include <memory>
#include <string>

#include "broker/client/client_scope.h"
#include "broker/protocols/stomp/stomp_answers.h"
#include "protocols/limits.h"

namespace coney {

class StompTransactions {
 public:
  // Of all open transactions of a connection together. One more frame is allowed.
  static constexpr std::size_t kMostBytes = limit::kOpenTransactions;
  using Kept = std::shared_ptr<const stomp::KeptFrame>;

  // The arguments outlive it.
  StompTransactions(ClientScope& client, StompAnswers& answers)
      : client_(client), answers_(answers) {}

  void begin(const stomp::Frame& frame);
  void abort(const stomp::Frame& frame);
  void commit(const stomp::Frame& frame);

  // The frame names a transaction, and is not being committed.
  bool has_to_hold(const stomp::Frame& frame) const {
    return !is_committing() && frame.find("transaction");
  }
  // Returns false after an error. REQUIRES: has_to_hold(frame).
  bool hold(const stomp::Frame& frame);
  // The frame is a COMMIT that would publish.
  bool commits_messages(const stomp::Frame& frame) const;

  // ---- a COMMIT in progress; no further frame of the client may be handled ----
  bool is_committing() const { return commit_ != nullptr; }
  // The receipt of the COMMIT, which needs a confirm for each of its messages.
  std::optional<std::string_view> commit_receipt() const {
    return commit_ ? commit_->frame().find("receipt") : std::nullopt;
  }
  // Returns the next frame to handle. After the last one it answers the COMMIT, and returns null.
  Kept next_committed();

 private:
  struct Open {
    std::list<Kept> frames;
    TransactionShare share{};
    bool has_messages = false;
  };
  using Table = std::map<std::string, Open, std::less<>>;

  Table::iterator find(const stomp::Frame& frame);
  bool make_room(Open& transaction, std::size_t bytes);
  std::list<Kept> end(Table::iterator transaction);

  ClientScope& client_;
  StompAnswers& answers_;
  Table open_;
  std::size_t bytes_ = 0;

  Kept commit_;
  std::list<Kept> committed_;
  PublishSequence published_before_ = 0;
};

}  // namespace coney
