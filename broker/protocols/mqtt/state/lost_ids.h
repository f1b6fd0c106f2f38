#pragma once
// After a restore, a client may await PUBREL for packet ids that its session does not know, and
// would drop new messages with these ids. So the session releases each block of ids before its
// first use. Pure.

#include <cstdint>
#include <string>

namespace coney {

struct LostIds {
  static constexpr unsigned kBlock = 16;

  std::uint64_t backup = 0;  // The mark of the last restore that the session has seen, or 0.
  bool may_exist = false;
  std::string released{};  // A bit for each block.

  // The session goes on at a node that has this mark. A node that has joined later has none.
  LostIds at_node_of(std::uint64_t mark) const {
    return mark == 0 || mark == backup ? *this : LostIds{mark, true};
  }
  bool may_include(std::uint16_t id) const {
    const unsigned block = id / kBlock;
    return may_exist &&
           (block / 8 >= released.size() || (released[block / 8] >> block % 8 & 1) == 0);
  }
  void release_block_of(std::uint16_t id) {
    const unsigned block = id / kBlock;
    if (block / 8 >= released.size()) released.resize(block / 8 + 1);
    released[block / 8] = static_cast<char>(released[block / 8] | 1 << block % 8);
  }
};

}  // namespace coney
