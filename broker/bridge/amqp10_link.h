#pragma once
// What the sending and the receiving link of a bridge's client have in common: attaching and
// detaching (section 2.6). The client has at most one link of each role, so the role is the handle.
// Pure.

#include <cstdint>
#include <optional>

#include "broker/bridge/amqp10_framer.h"

namespace coney {

class Amqp10Link {
 public:
  enum class State : std::uint8_t {
    kAttaching,
    kRefused,  // The server's attach has no terminus, and its detach will say why.
    kAttached,
    kDetaching,
    kDetached,
  };

  State state() const { return state_; }
  bool is_attached() const { return state_ == State::kAttached; }
  bool has_servers_handle(std::uint32_t handle) const { return servers_handle_ == handle; }

  void detach(bool closed) {
    if (state_ >= State::kDetaching) return;
    framer_.send(amqp10::Detach{.handle = handle_, .closed = closed});
    state_ = State::kDetaching;
  }
  void on_detach(const amqp10::Detach& servers) {
    detach(servers.closed);
    state_ = State::kDetached;
    servers_handle_.reset();
  }

 protected:
  // Sends the attach. `framer` outlives the link.
  Amqp10Link(Amqp10Framer& framer, amqp10::Attach attach)
      : framer_(framer), handle_(attach.role == amqp10::kReceiver ? 1 : 0) {
    attach.handle = handle_;
    framer_.send(attach);
  }

  // `terminus` is the one at the server. REQUIRES: the link is attaching.
  void answered(std::uint32_t servers_handle, const amqp10::Value& terminus) {
    servers_handle_ = servers_handle;
    state_ = terminus.is_null() ? State::kRefused : State::kAttached;
  }
  void send_flow(std::optional<bool> drain = {}) {
    framer_.send_flow({.handle = handle_,
                       .delivery_count = delivery_count_,
                       .link_credit = credit_,
                       .drain = drain});
    owes_flow_ = false;
  }

  Amqp10Framer& framer_;
  const std::uint32_t handle_;
  std::uint32_t delivery_count_ = 0, credit_ = 0;
  bool owes_flow_ = false;

 private:
  State state_ = State::kAttaching;
  std::optional<std::uint32_t> servers_handle_;
};

}  // namespace coney
