#include "broker/access/login/backend/question.h"

#include <fmt/format.h>

#include <array>
#include <cstring>

namespace coney {
namespace {

template <typename Asked>
auto texts_of(Asked& question) {
  return std::array{&question.vhost, &question.name, &question.routing_key};
}

}  // namespace

void Question::append_key(std::string& key) const {
  key += static_cast<char>(kind);
  key += static_cast<char>(access);
  for (const std::string_view* text : texts_of(*this)) {
    const auto size = static_cast<std::uint32_t>(text->size());
    key.append(reinterpret_cast<const char*>(&size), sizeof size).append(*text);
  }
  if (client) key.append("+").append(*client);
}

std::string Question::key() const {
  std::string made;
  append_key(made);
  return made;
}

Question Question::from_key(std::string_view key) {
  Question question{.kind = static_cast<Kind>(key[0]), .access = static_cast<Access>(key[1])};
  key.remove_prefix(2);
  for (std::string_view* text : texts_of(question)) {
    std::uint32_t size = 0;
    std::memcpy(&size, key.data(), sizeof size);
    *text = key.substr(sizeof size, size);
    key.remove_prefix(sizeof size + size);
  }
  if (!key.empty()) question.client = key.substr(1);
  return question;
}

std::string_view to_string(Access access) {
  return std::array{"configure", "write", "read"}.at(static_cast<std::size_t>(access));
}

std::string_view to_string(Question::Kind kind) {
  return std::array{"vhost", "queue", "exchange", "topic"}.at(static_cast<std::size_t>(kind));
}

std::string_view to_string(Verdict::Outcome outcome) {
  return std::array{"allowed", "denied", "failed"}.at(static_cast<std::size_t>(outcome));
}

std::string to_string(const Question& question) {
  if (question.kind == Question::Kind::kVhost)
    return fmt::format("access to vhost '{}'", question.vhost);
  const std::string what =
      question.kind == Question::Kind::kTopic
          ? fmt::format("topic '{}' in exchange '{}'", question.routing_key, question.name)
          : fmt::format("{} '{}'", to_string(question.kind), question.name);
  return fmt::format("{} access to {} in vhost '{}'", to_string(question.access), what,
                     question.vhost);
}

}  // namespace coney
