#include "broker/protocols/stream/run_builder.h"

#include <cassert>
#include <utility>

namespace coney::stream_protocol {

RunBuilder::Run RunBuilder::finish(std::optional<std::uint64_t> previous_id, std::uint64_t claim) {
  assert(!empty());
  const bool doubles_limit = entries_.size() == entry_limit_ && entry_limit_ < kLastEntryLimit;
  if (doubles_limit) entry_limit_ *= 2;
  StreamRun run{messages_, static_cast<std::uint16_t>(entries_.size()),
                std::exchange(continues_, !doubles_limit)};
  if (!filter_value_.empty()) run.filter_value = filter_value_;
  if (!name_.empty()) run.publisher = {name_, ids_.front(), previous_id, claim};
  run.checksums = checksums_ = {run.continues ? checksums_.after : 0};
  MessageBuilder body = run.builder(bytes_);
  for (const std::string_view entry : entries_) body.append(entry);
  Run finished{StreamRun::finish(std::move(body), checksums_), messages_, ids_};
  entries_.clear();
  ids_.clear();
  bytes_ = weight_ = messages_ = 0;
  return finished;
}

}  // namespace coney::stream_protocol
