#include "broker/protocols/stream/wire.h"

#include <algorithm>

namespace coney::stream_protocol {

void Wire::write(std::string_view bytes) {
  connection_.output().append(bytes);
  connection_.output_changed();
}

void Wire::count(Code code) {
  connection_.shard().counters().count_stream_response(static_cast<std::uint16_t>(code));
}

std::size_t Wire::ids_in_frame(std::size_t bytes_of_id) const {
  constexpr std::size_t kFront = kFrameHeadSize + 5;
  return (std::max(frame_limit(), kFront + bytes_of_id) - kFront) / bytes_of_id;
}

void Wire::send_confirms(std::uint8_t publisher, std::span<const std::uint64_t> ids) {
  while (!ids.empty()) {
    const auto part = ids.first(std::min(ids.size(), ids_in_frame(8)));
    send(PublishConfirm{publisher, {part.begin(), part.end()}});
    ids = ids.subspan(part.size());
  }
}

void Wire::send_errors(std::uint8_t publisher, std::span<const std::uint64_t> ids, Code code) {
  while (!ids.empty()) {
    PublishError error{publisher};
    for (const std::uint64_t id : ids.first(std::min(ids.size(), ids_in_frame(10))))
      error.ids.push_back({id, code});
    count(code);
    send(error);
    ids = ids.subspan(error.ids.size());
  }
}

}  // namespace coney::stream_protocol
