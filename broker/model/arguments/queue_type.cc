#include "broker/model/arguments/queue_type.h"

namespace coney {
namespace {

struct TypeRow {
  QueueType type;
  std::string_view name;
  std::string_view module;
};

constexpr TypeRow kTypes[] = {
    {QueueType::kClassic, "classic", "rabbit_classic_queue"},
    {QueueType::kQuorum, "quorum", "rabbit_quorum_queue"},
    {QueueType::kStream, "stream", "rabbit_stream_queue"},
};

const TypeRow& row_of(QueueType type) {
  return kTypes[static_cast<std::size_t>(type)];
}

}  // namespace

std::string_view queue_type_name(QueueType type) {
  return row_of(type).name;
}

std::string_view queue_type_module(QueueType type) {
  return row_of(type).module;
}

std::optional<QueueType> parse_queue_type(std::string_view name) {
  for (const TypeRow& row : kTypes) {
    if (row.name == name) return row.type;
  }
  return std::nullopt;
}

}  // namespace coney
