#pragma once
// What a node that is no part of a cluster, or leaves its own, asks of another, and the answer.
// Asked over a link, so both know the secret. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/definitions/records.h"

namespace coney {

struct JoinRequest {
  enum class Kind : std::uint8_t {
    kJoin = 1,
    kLeave,
    kVerify,  // is it still one of them?
  };
  Kind kind{};
  std::string name;
  MemberId member{};
};

struct JoinAnswer {
  enum class Kind : std::uint8_t {
    kUndecided = 1,  // it is in no cluster itself
    kDone,
    kRefused,
  };
  Kind kind{};
  std::string reason{};             // kRefused: a sentence
  std::uint64_t cluster = 0;        // To a node that joins or verifies.
  std::vector<NodeRecord> nodes{};  // kDone, to a node that joins; itself included
};

std::string encode(const JoinRequest& request);
std::string encode(const JoinAnswer& answer);
std::optional<JoinRequest> decode_join_request(std::string_view bytes);
std::optional<JoinAnswer> decode_join_answer(std::string_view bytes);

}  // namespace coney
