// GET /api/coney/streams/{vhost}/{name}: who writes and reads a stream, and how far behind they
// are. mgmt-ui/web/src/api/stream_types.ts describes the answer.

#include <algorithm>
#include <tuple>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/streams/arrival_times.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/features/streams/stream_groups.h"
#include "mgmt-ui/features/streams/stream_use.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/stream_rows.h"

namespace coney::management {

namespace json = boost::json;

namespace {

// The page of tracked names that the query asks for.
struct TrackedPage {
  static constexpr std::uint64_t kLargest = 100;

  std::string part;
  std::uint64_t first = 0, size = kLargest;
};

struct TrackedChoice {
  std::vector<TrackedValue> shown;
  std::size_t count = 0;  // Of all pages.
};

template <typename Key>
TrackedChoice choose_tracked(const std::vector<TrackedValue>& all, const TrackedPage& page,
                             Key key) {
  std::vector<const TrackedValue*> found;
  for (const TrackedValue& each : all) {
    if (each.name.contains(page.part)) found.push_back(&each);
  }
  const std::size_t end = std::min<std::size_t>(page.first + page.size, found.size());
  std::partial_sort(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(end), found.end(),
                    [key](const auto* one, const auto* other) { return key(*one) < key(*other); });
  TrackedChoice choice{.count = found.size()};
  for (std::size_t n = page.first; n < end; ++n) choice.shown.push_back(*found[n]);
  return choice;
}

class StreamDetails {
 public:
  StreamDetails(const Call& call, const StreamAnswer& found, const TrackedPage& page)
      : call_(call),
        extent_(found.extent),
        members_(found.members),
        offsets_(choose_tracked(found.offsets, page,
                                [](const auto& one) { return std::tie(one.value, one.name); })),
        writers_(choose_tracked(found.publishers, page,
                                [](const auto& one) { return std::tie(one.name); })),
        consumers_(stream_consumers(call, selection())) {}

  // The offsets whose times the answer shows, the most important first.
  std::vector<std::uint64_t> timed_offsets() const {
    if (extent_.begin == extent_.end) return {};
    std::vector<std::uint64_t> offsets{extent_.begin, extent_.end - 1};
    for (const TrackedValue& stored : offsets_.shown)
      offsets.push_back(first_unread(resumes_at(stored)));
    for (const StreamConsumer& consumer : consumers_)
      offsets.push_back(first_unread(*consumer.state));
    std::erase(offsets, extent_.end);
    offsets.resize(std::min(offsets.size(), kMostTimes));
    return offsets;
  }

  json::object to_json(const ArrivalTimes& times) const {
    const bool is_empty = extent_.begin == extent_.end;
    return {{"name", json_text(call_.name("name"))},
            {"vhost", json_text(call_.name("vhost"))},
            {"first_offset", extent_.begin},
            {"next_offset", extent_.end},
            {"first_timestamp", is_empty ? nullptr : time_at(extent_.begin, times)},
            {"last_timestamp", is_empty ? nullptr : time_at(extent_.end - 1, times)},
            {"publishers", publisher_rows()},
            {"consumers", consumer_rows(times)},
            {"groups", stream_group_rows(call_, members_)},
            {"offsets", offset_rows(times)},
            {"offset_count", offsets_.count},
            {"writers", writer_rows()},
            {"writer_count", writers_.count}};
  }

 private:
  static constexpr std::size_t kMostTimes = 256;

  StreamSelection selection() const { return {call_.name("vhost"), call_.name("name")}; }

  // A client may store any number.
  std::uint64_t resumes_at(const TrackedValue& stored) const {
    return stored.value < extent_.end ? stored.value + 1 : extent_.end;
  }
  // The stream's end if nothing is unread.
  std::uint64_t first_unread(std::uint64_t next) const {
    return std::max(extent_.begin, std::min(next, extent_.end));
  }
  std::uint64_t first_unread(const SubscriptionStats& subscription) const {
    return subscription.is_active() ? first_unread(subscription.next) : extent_.end;
  }

  static json::value time_at(std::uint64_t offset, const ArrivalTimes& times) {
    const auto found = times.find(offset);
    return found == times.end() ? json::value() : json::value(found->second);
  }
  json::value age_at(std::uint64_t offset, const ArrivalTimes& times) const {
    if (offset == extent_.end) return 0;
    const auto found = times.find(offset);
    if (found == times.end()) return nullptr;
    const std::int64_t now = call_.services.wall_milliseconds();
    return std::max<std::int64_t>(0, now - static_cast<std::int64_t>(found->second));
  }

  json::array publisher_rows() const {
    json::array rows;
    for (const StreamPublisher& publisher : stream_publishers(call_, selection()))
      rows.push_back(stream_row(call_, publisher));
    return rows;
  }

  json::array consumer_rows(const ArrivalTimes& times) const {
    json::array rows;
    for (const StreamConsumer& consumer : consumers_) {
      json::object row = stream_row(call_, consumer);
      const bool lags = row["offset_lag"] != 0;
      row["lag_ms"] = lags ? age_at(first_unread(*consumer.state), times) : json::value(0);
      rows.push_back(std::move(row));
    }
    return rows;
  }

  json::array offset_rows(const ArrivalTimes& times) const {
    json::array rows;
    for (const TrackedValue& stored : offsets_.shown) {
      const std::uint64_t unread = first_unread(resumes_at(stored));
      rows.push_back(json::object{{"name", json_text(stored.name)},
                                  {"offset", stored.value},
                                  {"lag", extent_.end - unread},
                                  {"lag_ms", age_at(unread, times)},
                                  {"lost", unread - resumes_at(stored)}});
    }
    return rows;
  }

  json::array writer_rows() const {
    json::array rows;
    for (const TrackedValue& writer : writers_.shown) {
      rows.push_back(
          json::object{{"name", json_text(writer.name)}, {"publishing_id", writer.value}});
    }
    return rows;
  }

  const Call& call_;
  const StreamExtent extent_;
  const std::vector<GroupMember> members_;
  const TrackedChoice offsets_, writers_;
  const std::vector<StreamConsumer> consumers_;
};

Reply with_arrival_times(Call& call, QueueId stream, std::shared_ptr<const StreamDetails> details) {
  return Later([&call, stream, details = std::move(details)](const Respond& respond) {
    find_arrival_times(call.services, stream, details->timed_offsets(),
                       [details, respond](const ArrivalTimes& times) {
                         respond_with([&] { return json_answer(details->to_json(times)); },
                                      respond);
                       });
  });
}

Reply show_stream_details(Call& call) {
  if (auto refusal = check_stream_use(call, {Access::kRead})) return std::move(*refusal);
  Faults faults;
  TrackedPage page{std::string(call.request.parameter("name").value_or(""))};
  page.size = read_number(call.request, "page_size", page.size, 1, TrackedPage::kLargest, faults);
  page.first = (read_number(call.request, "page", 1, 1, UINT32_MAX, faults) - 1) * page.size;
  if (faults.any()) return bad_request(faults);
  const QueueId id = queue_of_path(call)->id;
  return ask_stream(call, {InspectStream{}}, [&call, id, page](const StreamAnswer& found) {
    return with_arrival_times(call, id, std::make_shared<StreamDetails>(call, found, page));
  });
}

}  // namespace

void add_stream_details(RouteTable& table) {
  table.add("/api/coney/streams/{vhost}/{name}",
            {current(get(Need::kManagement, show_stream_details))});
}

}  // namespace coney::management
