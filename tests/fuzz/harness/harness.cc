#include "tests/fuzz/harness/harness.h"

#include "tests/fuzz/harness/conversation.h"

namespace coney::fuzz {

Depth Harness::run(const Dialect& dialect, std::string_view input, std::size_t most_pieces) {
  if (input.size() < kInputHead) return {.runs = 1};
  const unsigned flags = static_cast<unsigned char>(input[0]);
  const std::size_t piece_size = input[1] == 0 ? kLargePiece : static_cast<unsigned char>(input[1]);
  const bool has_neighbour = input.find(kNeighbourQueue) != std::string_view::npos;
  {
    Conversation conversation(
        broker_, {dialect.port, flags >> 1 & 1, piece_size, most_pieces, has_neighbour});
    dialect.talk(conversation,
                 {(flags & 1) != 0, flags >> 2, dialect.split(input.substr(kInputHead))});
  }
  neighbour_.expect_service();
  return broker_.reset();
}

}  // namespace coney::fuzz
