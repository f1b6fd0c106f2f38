#include "broker/protocols/mqtt/state/retained_reader.h"

#include <map>
#include <utility>

#include "broker/model/message/mqtt_trailer.h"
#include "broker/model/message/stored_message.h"
#include "broker/protocols/mqtt/state/topic_search.h"

namespace coney {
namespace {

constexpr std::size_t kStepsAtOnce = 4096;

}  // namespace

MessageRef with_later_expiry(MessageRef message, std::int64_t milliseconds) {
  if (milliseconds == 0) return message;
  MqttTrailer trailer = MqttTrailer::of(*message);
  if (trailer.expires_at == 0) return message;
  trailer.expires_at += static_cast<std::uint64_t>(milliseconds);
  return with_trailer(*message, trailer);
}

MessageRef RetainedReader::unexpired(const MessageRef& logged) const {
  const auto record = logged ? KeyedRecord::decode(*logged) : std::nullopt;
  MessageRef message =
      record && record->value ? StoredMessage::decode(*record->value, true) : MessageRef();
  if (!message) return {};
  message = with_later_expiry(std::move(message), -log_.clock_difference());
  const std::uint64_t expires_at = MqttTrailer::of(*message).expires_at;
  return expires_at != 0 && expires_at <= shard_.wall_time() ? MessageRef() : message;
}

// ---- the budget ----

void RetainedReader::add_work(Work work) {
  work_.push_back(std::move(work));
  if (!is_working_) do_work();
}

void RetainedReader::do_work() {
  is_working_ = !work_.empty();
  if (!is_working_) return;
  for (std::size_t steps = 0; steps < kStepsAtOnce && !work_.empty(); work_.pop_front())
    steps += work_.front()();
  shard_.run_later([this, alive = log_.weak_from_this()] {
    if (!alive.expired()) do_work();
  });
}

// ---- messages ----

struct RetainedReader::Search {
  TopicSearch topics;
  std::function<void(std::optional<RetainedPage>)> then;
  RetainedPage page{};
  std::size_t bytes = 0;
  std::size_t steps = kStepsAtOnce;

  bool is_full() const {
    constexpr std::size_t kMostMessages = 100, kMostBytes = std::size_t{256} << 10;
    return page.messages.size() == kMostMessages || bytes >= kMostBytes;
  }
  void add(const std::string& topic, MessageRef message) {
    if (!message) return;
    bytes += message->size();
    page.messages.push_back({topic, std::move(message)});
  }
};

void RetainedReader::find(RetainedQuery query,
                          std::function<void(std::optional<RetainedPage>)> then,
                          bool follows_binding) {
  const LogReading reading{.leaves_mark = follows_binding,
                           .bytes = query.filter.size() + query.from.size()};
  auto begin = [this, query = std::move(query), then = std::move(then)](bool is_current) {
    if (!is_current) return then(std::nullopt);
    const auto search = std::make_shared<Search>(
        Search{{log_.index(), query.filter, query.from, query.takes_any_order}, then});
    add_work([this, search] { return go_on(search); });
  };
  log_.catch_up(std::move(begin), reading);
}

std::size_t RetainedReader::go_on(const std::shared_ptr<Search>& search) {
  const std::size_t before = search->steps;
  for (;;) {
    search->page.next = search->topics.rest();
    const std::string* const topic = search->topics.next(search->steps);
    if (!topic) search->page.next = search->topics.rest();
    if (topic && search->is_full() && !search->page.next->starts_with('\0'))
      search->page.next = *topic;
    if (!topic || search->is_full()) break;
    const KeyedIndex::Entry& entry = *log_.index().find(*topic);
    const MessageRef known = entry.message ? entry.message : log_.find_fetched(entry.position);
    if (!known) {
      fetch(search, *topic);
      return before - search->steps;
    }
    search->add(*topic, unexpired(known));
  }
  search->then(std::move(search->page));
  return before - search->steps;
}

void RetainedReader::fetch(const std::shared_ptr<Search>& search, const std::string& topic) {
  const QueuePosition position = log_.index().find(topic)->position;
  log_.fetch(position, [this, search, topic, position](const MessageRef& logged) {
    const KeyedIndex::Entry* now = log_.index().find(topic);
    if (!logged && now && now->position == position) return search->then(std::nullopt);
    search->add(topic, unexpired(logged));
    add_work([this, search] { return go_on(search); });
  });
}

// ---- the tree of topics ----

struct RetainedReader::Listing {
  std::string parent;
  std::function<void(std::optional<std::vector<RetainedBranch>>)> then;
  std::string from = parent;
  std::map<std::string, RetainedBranch> branches{};

  void count(std::string_view topic, std::uint32_t size) {
    const std::string_view rest = topic.substr(parent.size());
    const std::string level(rest.substr(0, rest.find('/')));
    RetainedBranch& branch = branches.try_emplace(level, RetainedBranch{level}).first->second;
    branch.has_message = branch.has_message || level.size() == rest.size();
    ++branch.messages;
    branch.bytes += size;
  }
};

void RetainedReader::list(std::string parent,
                          std::function<void(std::optional<std::vector<RetainedBranch>>)> then) {
  const auto listing = std::make_shared<Listing>(Listing{std::move(parent), std::move(then)});
  log_.catch_up([this, listing](bool is_current) {
    is_current ? add_work([this, listing] { return go_on(listing); }) : listing->then(std::nullopt);
  });
}

std::size_t RetainedReader::go_on(const std::shared_ptr<Listing>& listing) {
  const KeyedIndex::Entries& entries = log_.index().entries();
  std::size_t steps = 0;
  for (auto at = entries.lower_bound(listing->from);
       at != entries.end() && at->first.starts_with(listing->parent); ++at) {
    const auto& [topic, entry] = *at;
    if (++steps == kStepsAtOnce) {
      listing->from = topic;
      add_work([this, listing] { return go_on(listing); });
      return steps;
    }
    if (!entry.is_tombstone && (!entry.message || unexpired(entry.message)))
      listing->count(topic, entry.size);
  }
  std::vector<RetainedBranch> list;
  list.reserve(listing->branches.size());
  for (auto& [level, branch] : listing->branches) list.push_back(std::move(branch));
  listing->then(std::move(list));
  return steps;
}

}  // namespace coney
