#include "mgmt-ui/views/cluster/remote_log.h"

#include <boost/json.hpp>

#include "mgmt-ui/base/body/query_values.h"
#include "persistence/fields.h"

namespace coney::management {
namespace {

constexpr std::string_view kLogPageType = "application/x-coney-log";

class RemoteLog final : public EventSubscription, public std::enable_shared_from_this<RemoteLog> {
 public:
  // There is room for one full answer with its notices.
  RemoteLog(Services& services, NodeNumber node, NodeRequest request)
      : EventSubscription("dropped", 2 * kMaxWaiting),
        services_(services),
        node_(node),
        request_(std::move(request)) {}

  // While the reader is slow, the lines wait on the other node.
  void ask() {
    if (has_waiting()) return ask_later();
    services_.ask_node(node_, next_request(),
                       [weak = weak_from_this()](const std::optional<Answer>& answer) {
                         const auto self = weak.lock();
                         if (!self) return;
                         self->receive(answer);
                         self->wake();
                         self->ask_later();
                       });
  }

 private:
  static constexpr std::chrono::milliseconds kInterval{500};

  void ask_later() {
    services_.run_after(kInterval, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->ask();
    });
  }

  NodeRequest next_request() const {
    NodeRequest next = request_;
    next.request.query.insert(next.request.query.end(),
                              {{"follow", "false"},
                               {"after", std::to_string(cursor_.number)},
                               {"after_time", std::to_string(cursor_.time)}});
    return next;
  }

  void receive(const std::optional<Answer>& answer) {
    if (!answer || answer->status != 200) return report("The node does not answer.");
    if (answer->content_type != kLogPageType) return receive_from_old_node(answer->body);
    FieldReader fields(answer->body);
    LogCursor cursor;
    std::string events;
    fields(cursor.number);
    fields(cursor.time);
    fields(events);
    if (!fields.ok()) return report("The node's answer cannot be read.");
    cursor_ = cursor;
    report("");
    add(events);
    set_backlog(log::LogTail::kMostLines);  // An empty log has given no cursor.
  }

  // Release 0.3.0 ignores the cursor, and would send its last lines again and again.
  void receive_from_old_node(const std::string& events) {
    add(events);
    set_backlog(0);
    report("The node runs an older release, whose new lines other nodes cannot follow.");
  }

  void set_backlog(std::size_t lines) {
    Query& query = request_.request.query;
    std::erase_if(query, [](const auto& parameter) { return parameter.first == "backlog"; });
    query.emplace_back("backlog", std::to_string(lines));
  }

  void report(std::string_view obstacle) {
    if (obstacle == obstacle_) return;
    obstacle_ = obstacle;
    add(obstacle.empty() ? event("resumed", {}) : event("interrupted", {{"reason", obstacle}}));
  }

  Services& services_;
  const NodeNumber node_;
  NodeRequest request_;
  LogCursor cursor_;
  std::string obstacle_;  // It is empty while lines can come.
};

}  // namespace

std::shared_ptr<EventSubscription> follow_remote_log(Services& services, NodeNumber node,
                                                     NodeRequest request) {
  auto remote = std::make_shared<RemoteLog>(services, node, std::move(request));
  remote->ask();
  return remote;
}

std::optional<LogCursor> log_cursor_in(const Request& request) {
  Faults faults;
  const LogCursor cursor{read_number(request, "after", 0, 0, UINT64_MAX, faults),
                         read_number(request, "after_time", 0, 0, UINT64_MAX, faults)};
  if (faults.any() || !request.parameter("after")) return std::nullopt;
  return cursor;
}

Answer remote_log_answer(const std::string& events, LogCursor cursor) {
  Answer answer;
  answer.content_type = kLogPageType;
  FieldWriter fields(answer.body);
  fields(cursor.number);
  fields(cursor.time);
  fields(events);
  return answer;
}

}  // namespace coney::management
