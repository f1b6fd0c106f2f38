// /api/coney/mqtt/retained: the tree of the retained messages' topics, and the messages themselves.
// Reading needs the rights of a subscription to the same topics, and deleting those of a publish.
#include "broker/model/message/mqtt_trailer.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/mqtt/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/views/services/mqtt_state.h"
#include "protocols/mqtt/topic.h"

namespace coney::management::retained {

namespace json = boost::json;

namespace {

bool may_use_topics(const Call& call, Access access, std::string_view filter) {
  const MqttConfig& config = call.config().mqtt;
  const std::string& vhost = call.name("vhost");
  if (!call.may_use(vhost) || !call.may_use_exchange(vhost, access, config.exchange)) return false;
  const std::string key =
      mqtt::key_of(config.sparkplug ? mqtt::hide_sparkplug_dot(filter) : std::string(filter));
  return call.may({Question::Kind::kTopic, vhost, access, config.exchange, key});
}

// A vhost gets the queue with its first retained message.
bool has_retained(const Call& call) {
  return call.services.mqtt_state() && call.vhost()->find_queue(kMqttRetainedQueue);
}

RetainedQuery read_query(const Call& call, Faults& faults) {
  RetainedQuery query{call.name("vhost"),
                      std::string(call.request.parameter("filter").value_or("")),
                      std::string(call.request.parameter("from").value_or(""))};
  if (!mqtt::is_filter(query.filter) || mqtt::is_shared(query.filter))
    faults.report("/filter", "The filter must be a topic or a topic filter of MQTT.");
  return query;
}

// ---- the tree ----

class BranchRows final : public LastingRows {
 public:
  BranchRows(std::string parent, std::vector<RetainedBranch> branches)
      : parent_(std::move(parent)), branches_(std::move(branches)) {}

  std::size_t size() const override { return branches_.size(); }
  std::string_view name(std::size_t row) const override { return branches_[row].level; }
  json::object make(std::size_t row, const Columns& /*columns*/) const override {
    const RetainedBranch& branch = branches_[row];
    return {{"name", json_text(branch.level)},
            {"topic", json_text(parent_ + branch.level)},
            {"has_message", branch.has_message},
            {"messages", branch.messages},
            {"bytes", branch.bytes}};
  }
  bool sorted_by(std::string_view column) const override { return column == "name"; }
  void keep() override {}

 private:
  const std::string parent_;
  const std::vector<RetainedBranch> branches_;
};

// The branches reveal what a subscription to everything below the parent would.
Reply list_branches(Call& call) {
  if (!call.vhost()) return no_such_object();
  const std::string parent(call.request.parameter("parent").value_or(""));
  if (!parent.empty() && (!parent.ends_with('/') || !mqtt::is_topic(parent)))
    return bad_request("The parent must be empty, or a topic that ends with a slash.");
  if (!may_use_topics(call, Access::kRead, parent + "#")) return access_refused();
  if (!has_retained(call)) return list(call.request, std::vector<json::object>());
  return Later([&call, parent](const Respond& respond) {
    call.services.mqtt_state()->list_retained(
        call.name("vhost"), parent, [&call, parent, respond](auto branches) {
          if (!branches) return respond(mqtt_state_unavailable());
          respond(list(call.request, std::make_shared<BranchRows>(parent, std::move(*branches))));
        });
  });
}

// ---- reading ----

json::object retained_row(const RetainedMessage& retained, std::size_t most_bytes) {
  const Message& message = *retained.message;
  const MqttTrailer trailer = MqttTrailer::of(message);
  json::object row = message_to_json(message, false, most_bytes);
  row["topic"] = json_text(retained.topic);
  row["qos"] = trailer.qos;
  if (trailer.expires_at != 0) row["expires_at"] = trailer.expires_at;
  return row;
}

Answer page_answer(const RetainedPage& page, std::size_t most_bytes) {
  json::array rows;
  constexpr std::size_t kMostAddedBytes = std::size_t{16} << 20;
  std::optional<std::string> next = page.next;
  std::size_t added = 0;
  for (const RetainedMessage& one : page.messages) {
    if (added >= kMostAddedBytes) {
      next = one.topic;
      break;
    }
    added += added_bytes(rows.emplace_back(retained_row(one, most_bytes)).as_object());
  }
  return json_answer(json::object{{"messages", std::move(rows)},
                                  {"next", next ? json::value(*next) : json::value()}});
}

// Only the last page of the API is empty.
void read_page(const Call& call, const RetainedQuery& query, std::size_t most_bytes,
               const Respond& respond) {
  call.services.mqtt_state()->find_retained(query, [&call, query, most_bytes, respond](auto page) {
    if (!page) return respond(mqtt_state_unavailable());
    if (!page->messages.empty() || !page->next) return respond(page_answer(*page, most_bytes));
    read_page(call, {query.vhost, query.filter, *page->next}, most_bytes, respond);
  });
}

Reply read_messages(Call& call) {
  constexpr std::uint64_t kUsualCut = 50'000, kLargestCut = std::uint64_t{1} << 28;
  if (!call.vhost()) return no_such_object();
  Faults faults;
  const RetainedQuery query = read_query(call, faults);
  const std::size_t most_bytes =
      read_number(call.request, "truncate", kUsualCut, 0, kLargestCut, faults);
  if (faults.any()) return bad_request(faults);
  if (!may_use_topics(call, Access::kRead, query.filter)) return access_refused();
  if (!has_retained(call)) return page_answer({}, 0);
  return Later([&call, query, most_bytes](const Respond& respond) {
    read_page(call, query, most_bytes, respond);
  });
}

// ---- deleting ----

Answer deletion_answer(std::uint64_t deleted, std::uint64_t refused) {
  return json_answer(json::object{{"deleted", deleted}, {"refused", refused}});
}

// Deletes the messages of one page after the other, and leaves those that the caller may not
// replace.
class Deletion : public std::enable_shared_from_this<Deletion> {
 public:
  Deletion(const Call& call, RetainedQuery query, Respond respond)
      : call_(call), query_(std::move(query)), respond_(std::move(respond)) {}

  void find() {
    state().find_retained(query_, std::bind_front(&Deletion::check, shared_from_this()));
  }

 private:
  MqttState& state() const { return *call_.services.mqtt_state(); }

  void check(std::optional<RetainedPage> page) {
    has_failed_ = !page;
    if (has_failed_) return finish();
    page_ = std::move(*page);
    const auto checks = [this] {
      allowed_.clear();
      for (const RetainedMessage& one : page_.messages) {
        if (may_use_topics(call_, Access::kWrite, one.topic)) allowed_.push_back(one.topic);
      }
    };
    call_.decide(checks, std::bind_front(&Deletion::remove, shared_from_this()));
  }

  void remove() {
    refused_ += page_.messages.size() - allowed_.size();
    awaited_ = allowed_.size() + 1;
    for (const std::string& topic : allowed_) {
      state().delete_retained(query_.vhost, topic, [self = shared_from_this()](bool is_deleted) {
        self->deleted_ += is_deleted ? 1 : 0;
        self->has_failed_ |= !is_deleted;
        self->count_answer();
      });
    }
    count_answer();
  }

  void count_answer() {
    if (--awaited_ != 0) return;
    if (has_failed_ || !page_.next) return finish();
    query_.from = *page_.next;
    find();
  }

  void finish() {
    if (deleted_ != 0 || (has_failed_ && !allowed_.empty())) {
      call_.services.audit({.actor = call_.actor(),
                            .kind = "retained_message",
                            .action = "deleted",
                            .vhost = query_.vhost,
                            .name = query_.filter,
                            .messages = deleted_,
                            .is_confirmed = !has_failed_});
    }
    respond_(has_failed_ ? mqtt_state_unavailable() : deletion_answer(deleted_, refused_));
  }

  const Call& call_;
  RetainedQuery query_;
  const Respond respond_;
  RetainedPage page_;
  std::vector<std::string> allowed_;  // Topics of page_.
  std::size_t awaited_ = 0;
  std::uint64_t deleted_ = 0, refused_ = 0;
  bool has_failed_ = false;
};

// The counts for a wildcard reveal topics, so it needs the right to read them.
Reply delete_messages(Call& call) {
  if (!call.vhost()) return no_such_object();
  Faults faults;
  const RetainedQuery query = read_query(call, faults);
  if (faults.any()) return bad_request(faults);
  const Access access = mqtt::is_topic(query.filter) ? Access::kWrite : Access::kRead;
  if (!may_use_topics(call, access, query.filter) ||
      !call.may_use_exchange(query.vhost, Access::kWrite, call.config().mqtt.exchange))
    return access_refused();
  if (!has_retained(call)) return deletion_answer(0, 0);
  return Later([&call, query](const Respond& respond) {
    std::make_shared<Deletion>(call, query, respond)->find();
  });
}

}  // namespace
}  // namespace coney::management::retained

void coney::management::add_retained(RouteTable& table) {
  table.add("/api/coney/mqtt/retained/{vhost}", {get(Need::kManagement, retained::list_branches)});
  table.add("/api/coney/mqtt/retained/{vhost}/messages",
            {get(Need::kManagement, retained::read_messages),
             del(Need::kManagement, retained::delete_messages)});
}
