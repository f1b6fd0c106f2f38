#pragma once
// The export of one node (exports.h), as the collector of a backup sees it. After the first
// failure, further calls do nothing. One thread. Blocking.

#include <boost/json/object.hpp>
#include <chrono>
#include <functional>

#include "persistence/backup/export_parts.h"

namespace coney::management::backup {

struct StepReply {
  unsigned status = 0;  // 0 if the request has failed. The body is then the reason.
  std::string body;
};
// Has a node answer a POST. The path lies below /api/coney/backups/.
using AskNode = std::function<StepReply(const std::string& node, const std::string& path,
                                        const boost::json::object& body)>;

class RemoteExport {
 public:
  // `ask` outlives this object.
  RemoteExport(const AskNode& ask, std::string node, std::string id)
      : ask_(ask), node_(std::move(node)), id_(std::move(id)) {}
  RemoteExport(const RemoteExport&) = delete;
  RemoteExport& operator=(const RemoteExport&) = delete;
  // Tells the node to drop the export.
  ~RemoteExport();

  StepReply step(const std::string& name, const boost::json::object& body = {});
  // Reads one piece, and hands on the parts that it completes. Returns false if the node had none
  // yet.
  bool read(const std::function<void(const ExportPart&)>& take);
  void fail(const std::string& reason);

  bool is_over() const { return has_ended_ || !failure_.empty(); }
  // Begins with the node's name. It is empty if nothing has failed.
  const std::string& failure() const { return failure_; }

 private:
  static constexpr std::size_t kSmallestPiece = 16 << 10;

  const AskNode& ask_;
  const std::string node_, id_;
  ExportParser parser_;
  std::uint64_t offset_ = 0;
  std::size_t piece_ = kSmallestPiece;
  std::chrono::nanoseconds latency_ = std::chrono::hours(1);  // Of the quickest step so far.
  bool has_ended_ = false;
  std::string failure_;
};

inline constexpr std::size_t kLargestPiece = 1 << 20;  // Bytes.

}  // namespace coney::management::backup
