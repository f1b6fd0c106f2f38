#pragma once
// What a backend is asked about a user who has logged in, and what it answers. Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/topology/catalog.h"

namespace coney {

// May the user do this? The texts are views.
struct Question {
  enum class Kind : std::uint8_t { kVhost, kQueue, kExchange, kTopic };

  Kind kind = Kind::kVhost;
  std::string_view vhost;
  Access access = Access::kRead;
  std::string_view name{};         // The default exchange is amq.default.
  std::string_view routing_key{};  // For kTopic.
  // For kVhost, the client's address. For kTopic, its `client_id` property.
  std::optional<std::string_view> client{};

  // The key identifies the question, and from_key() returns views into it.
  void append_key(std::string& key) const;
  std::string key() const;
  static Question from_key(std::string_view key);
};

std::string_view to_string(Access access);
std::string_view to_string(Question::Kind kind);
// In RabbitMQ's words: "write access to exchange 'orders' in vhost '/'".
std::string to_string(const Question& question);

struct Verdict {
  enum class Outcome : std::uint8_t { kAllowed, kDenied, kFailed };

  Outcome outcome = Outcome::kDenied;
  std::string reason;        // For operators. It never contains a password or a token.
  std::string for_client{};  // What the backend wants the client to know.

  bool is_allowed() const { return outcome == Outcome::kAllowed; }
  bool has_failed() const { return outcome == Outcome::kFailed; }
  static Verdict allowed(std::string reason) { return {Outcome::kAllowed, std::move(reason)}; }
  static Verdict denied(std::string reason) { return {Outcome::kDenied, std::move(reason)}; }
  static Verdict failed(std::string reason) { return {Outcome::kFailed, std::move(reason)}; }
};

std::string_view to_string(Verdict::Outcome outcome);

}  // namespace coney
