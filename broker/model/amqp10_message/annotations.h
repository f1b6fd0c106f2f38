#pragma once
// The annotations that a consumer adds to a message with the outcome `modified`. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/model/message/message.h"
#include "protocols/limits.h"

namespace coney {

// `map` is an encoded map of AMQP 1.0. Returns nullopt, or why a message cannot have these
// annotations: they are too large, or a key is no text that begins with "x-".
std::optional<std::string> check_annotations(std::string_view map);

// Returns a map that has the entries of both. Those of `newer` win. Either may be empty. Older
// entries are left out where the map would grow beyond limit::kAddedAnnotations.
std::string merged_annotations(std::string_view older, std::string_view newer);

// Returns a copy of a message of any protocol that has these annotations too. Consumers of other
// protocols get them as headers. A malformed map adds nothing. Annotations that record the
// message's routing or its deaths are ignored, and x-cc adds no routes.
MessageRef with_annotations(const Message& message, std::string_view map);

}  // namespace coney
