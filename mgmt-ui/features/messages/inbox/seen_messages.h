#pragma once
// The messages of one group that a user was shown. The API hands this out as the text `selection`,
// so that any node can act on these messages and on no later ones. It grants no permission. Pure.
//
// A lane only grows at its end, but a restart or a restore can give its positions to other
// messages. So the newest message of each lane is an anchor: while it is in its place, the older
// positions still mean the same messages. An action removes it last, and can be repeated after an
// interruption.

#include <map>
#include <string>

#include "broker/queue/interfaces/browsing.h"

namespace coney::management::inbox {

inline constexpr std::uint64_t kMostSeen = 100'000;

class SeenMessages {
 public:
  explicit SeenMessages(std::uint64_t group) : group_(group) {}
  // Returns nullopt if the text is malformed.
  static std::optional<SeenMessages> parse(std::string_view text);

  // REQUIRES: the messages come in the order of a backward browse.
  void add(MessagePlace place, std::uint64_t fingerprint);

  std::uint64_t group() const { return group_; }
  std::uint64_t count() const { return count_; }
  // The remaining methods REQUIRE that count() is not 0.
  std::string text() const;
  MessagePlace front() const { return front_; }
  MessagePlace end() const;
  bool covers(MessagePlace place) const;
  // Whether `present`, which has the group's messages at the covered places, has only seen ones.
  bool includes(const SeenMessages& present) const;

 private:
  struct Anchor {
    QueuePosition position = 0;
    std::uint64_t fingerprint = 0;
    bool operator==(const Anchor&) const = default;
  };

  std::uint64_t group_, count_ = 0;
  MessagePlace front_;
  std::map<QueueLevel, Anchor> anchors_;
};

}  // namespace coney::management::inbox
