#include "mgmt-ui/features/backup/remote_export.h"

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>

namespace coney::management::backup {

RemoteExport::~RemoteExport() {
  ask_(node_, "exports/" + id_ + "/end", {});
}

StepReply RemoteExport::step(const std::string& name, const boost::json::object& body) {
  if (is_over()) return {};
  const auto began = std::chrono::steady_clock::now();
  StepReply reply = ask_(node_, "exports/" + id_ + "/" + name, body);
  latency_ = std::min(latency_, std::chrono::steady_clock::now() - began);
  if (reply.status == 0) fail(reply.body);
  return reply;
}

void RemoteExport::fail(const std::string& reason) {
  if (!failure_.empty()) return;
  failure_ =
      node_ + ": " + (reason == "Not Found" ? "this version cannot back up a cluster" : reason);
}

// One piece is under way at a time, and clients that share the link wait behind it only briefly.
bool RemoteExport::read(const std::function<void(const ExportPart&)>& take) {
  constexpr std::chrono::milliseconds kBrief{100};
  const auto began = std::chrono::steady_clock::now();
  const StepReply reply = step("read", {{"offset", offset_}, {"bytes", piece_}});
  has_ended_ |= reply.status == 204;
  if (reply.status != 200) return false;
  const bool was_brief = std::chrono::steady_clock::now() - began < latency_ + kBrief;
  piece_ = std::clamp(was_brief ? 2 * piece_ : piece_ / 2, kSmallestPiece, kLargestPiece);
  offset_ += reply.body.size();
  parser_.feed(reply.body);
  while (!is_over()) {
    const auto part = parser_.next();
    if (part && !*part) break;
    part ? take(**part) : fail(part.error().message);
  }
  return true;
}

}  // namespace coney::management::backup
