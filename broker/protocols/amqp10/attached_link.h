#pragma once
// A link of a session, in either direction (section 2.6). It lives in the session's LinkTable, and
// is used only on the connection's shard.

#include <cstdint>
#include <functional>
#include <string>

#include "broker/model/stats/session_state.h"
#include "protocols/amqp10/performatives.h"

namespace coney {

class Amqp10Session;

// What the attach frames have settled.
struct LinkTerms {
  std::uint32_t handle = 0;  // Both peers use the same.
  std::string name{};
  std::string address{};
  std::uint8_t send_mode = amqp10::kSendsMixed;
  std::uint8_t receive_mode = amqp10::kSettlesFirst;
  std::uint64_t max_message_size = 0;  // 0 is no limit.
  std::string queue{};                 // The queue that an outgoing link reads, if there is one.
  std::string own_queue{};             // A queue that is deleted when the link ends.
};

class AttachedLink {
 public:
  virtual ~AttachedLink() = default;
  AttachedLink(const AttachedLink&) = delete;
  AttachedLink& operator=(const AttachedLink&) = delete;

  const LinkTerms& terms() const { return terms_; }
  std::uint32_t handle() const { return terms_.handle; }
  // The client sends on it.
  virtual bool is_incoming() const = 0;
  virtual LinkState describe() const;

  virtual void take_flow(const amqp10::Flow& flow) = 0;
  // Does what has become possible; see LinkTable::wake(). No queue is on the stack.
  virtual void go_on() = 0;
  // The client detaches. `then` is called when the link has nothing left, which may be at once.
  virtual void close(const std::function<void()>& then) { then(); }
  // The link or its session ends now. It gives back the messages that the client has not seen.
  virtual void abandon() {}

 protected:
  AttachedLink(Amqp10Session& session, LinkTerms terms)
      : session_(session), terms_(std::move(terms)) {}

  Amqp10Session& session_;
  const LinkTerms terms_;
  std::uint32_t delivery_count_ = 0;
  std::uint32_t credit_ = 0;

 private:
  friend class LinkTable;
  bool is_woken_ = false;
  bool awaits_window_ = false;
};

inline LinkState AttachedLink::describe() const {
  return {.handle = terms_.handle,
          .name = terms_.name,
          .address = terms_.address,
          .queue = terms_.queue,
          .settle_mode = terms_.send_mode,
          .delivery_count = delivery_count_,
          .credit = credit_,
          .max_message_size = terms_.max_message_size};
}

}  // namespace coney
