#pragma once
// After a restore, a client may await PUBREL for packet ids that its session does not know, and
// would drop new messages with these ids. So the session releases each block of ids before its
// first use. Pure.

#include <cstdint>
#include <string>

namespace coney {

struct LostIds {
  static constexpr unsigned kBlock = 16;

  std::uint64_t history = 0;  // See kHistoryParameter. It is 0 before any restore.
  bool may_exist = false;
  std::string released{};  // A bit for each block.

  LostIds continued_in(std::uint64_t present) const {
    return present == history ? *this : LostIds{present, true};
  }
  bool may_include(std::uint16_t id) const {
    const unsigned block = id / kBlock;
    return may_exist &&
           (block / 8 >= released.size() || (released[block / 8] >> block % 8 & 1) == 0);
  }
  void doubt_block_of(std::uint16_t id) {
    const unsigned block = id / kBlock;
    if (block / 8 < released.size())
      released[block / 8] = static_cast<char>(released[block / 8] & ~(1 << block % 8));
  }
  void release_block_of(std::uint16_t id) {
    const unsigned block = id / kBlock;
    if (block / 8 >= released.size()) released.resize(block / 8 + 1);
    released[block / 8] = static_cast<char>(released[block / 8] | 1 << block % 8);
  }
};

}  // namespace coney
