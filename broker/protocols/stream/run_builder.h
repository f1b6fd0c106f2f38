#pragma once
// Collects the entries of one publisher that become one StreamRun. It keeps views of them, so their
// bytes are copied only once. Pure.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/model/message/stream_run.h"
#include "protocols/stream/published_entry.h"

namespace coney::stream_protocol {

class RunBuilder {
 public:
  struct Run {
    MessageRef message;
    std::uint32_t messages = 0;
    std::vector<std::uint64_t> ids;  // One for each entry.
  };
  // As in RabbitMQ, a publisher's first chunk is short, and each full chunk doubles the limit.
  // Clients rely on getting several chunks for one long frame.
  static constexpr std::size_t kFirstEntryLimit = 32, kLastEntryLimit = 4096;

  // `name` is that of the publisher, may be empty, and outlives the builder.
  explicit RunBuilder(std::string_view name, std::size_t entry_limit = kFirstEntryLimit)
      : name_(name), entry_limit_(entry_limit) {}

  // The publisher's next builder begins with this limit.
  std::size_t entry_limit() const { return entry_limit_; }
  bool empty() const { return entries_.empty(); }
  // Returns false if finish() has to come before the entry.
  bool takes(const PublishedEntry& next) const {
    if (empty()) return true;
    const bool follows = next.id != 0 && next.id - 1 == ids_.back();
    return weight_ + weight_of(next.entry) <= StreamRun::kMostBytes &&
           entries_.size() < entry_limit_ &&
           messages_ + next.entry.messages <= StreamRun::kMostMessages &&
           next.filter_value == filter_value_ && (follows || name_.empty());
  }
  // The entry's bytes have to live until finish(). REQUIRES: takes(), and the entry has messages.
  void add(const PublishedEntry& next) {
    filter_value_ = next.filter_value;
    entries_.push_back(next.entry.whole);
    ids_.push_back(next.id);
    bytes_ += next.entry.whole.size();
    weight_ += weight_of(next.entry);
    messages_ += next.entry.messages;
  }
  // Empties the builder. Its next run continues this one, unless this one has doubled the limit.
  // See StreamRun::Publisher for the arguments.
  // REQUIRES: !empty().
  Run finish(std::optional<std::uint64_t> previous_id, std::uint64_t claim = 0);

 private:
  static std::size_t weight_of(const Entry& entry) {
    return std::max<std::size_t>(entry.whole.size(), entry.unpacked_size);
  }

  std::string_view name_, filter_value_;
  std::size_t entry_limit_;
  std::vector<std::string_view> entries_;
  std::vector<std::uint64_t> ids_;
  std::size_t bytes_ = 0;
  std::size_t weight_ = 0;  // The entries have at most so many bytes, packed or unpacked.
  std::uint32_t messages_ = 0;
  bool continues_ = false;
  StreamRun::Checksums checksums_;  // Of the last run.
};

}  // namespace coney::stream_protocol
