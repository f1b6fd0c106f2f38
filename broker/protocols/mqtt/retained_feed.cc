#include "broker/protocols/mqtt/retained_feed.h"

#include <algorithm>
#include <utility>

#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "protocols/limits.h"

namespace coney {
namespace {

// What a filter or a topic takes in a list.
std::size_t bytes_of_name(std::string_view name) {
  constexpr std::size_t kOverhead = 64;
  return name.size() + kOverhead;
}

}  // namespace

void RetainedFeed::add(const std::string& filter) {
  if (!state_) state_ = std::make_unique<State>();
  if (state_->lookups.empty()) {
    state_->newest.clear();
    state_->topic_bytes = 0;
  }
  if (state_->lookup_bytes >= limit::kDueRetainedFilters) {
    return session_.disconnect_later(mqtt::Reason::kQuotaExceeded,
                                     "too many retained messages are due");
  }
  state_->lookup_bytes += bytes_of_name(filter);
  state_->lookups.push_back({filter});
  ++state_->unanswered;
}

// One search makes up for all bindings that precede it.
void RetainedFeed::ask(const Lookup& lookup, bool waits,
                       std::function<void(std::optional<RetainedPage>)> then) {
  using Answer = std::optional<RetainedPage>;
  const auto found = [this, requests = state_->requests, then = std::move(then)](Answer page) {
    if (page) state_->followed_requests = requests;
    then(std::move(page));
  };
  const std::string& vhost = session_.scope().vhost_name();
  session_.hold().with_retained(
      [query =
           RetainedQuery{vhost, shown_topic(session_.config(), lookup.filter), lookup.from, true},
       answer = waits ? session_.await<Answer>(found) : session_.later<Answer>(found),
       follows_binding = state_->followed_requests != state_->requests](RetainedStore& store) {
        store.reader().find(query, answer, follows_binding);
      });
}

// ---- before SUBACK ----

void RetainedFeed::look_up(const std::function<void()>& then) {
  if (state_) ++state_->requests;
  look_up_next([this, then] {
    leave_rest_to_successor();
    session_.hold().record().due_retained.empty() ? then()
                                                  : session_.hold().save(session_.await<>(then));
  });
}

void RetainedFeed::look_up_next(const std::function<void()>& then) {
  constexpr std::size_t kMostHeld = std::size_t{1} << 20;
  if (!state_ || state_->is_feeding || state_->held_bytes >= kMostHeld) return then();
  const auto is_tried = [](const Lookup& each) { return each.is_tried; };
  const auto next = std::partition_point(state_->lookups.begin(), state_->lookups.end(), is_tried);
  if (next == state_->lookups.end()) return then();
  next->is_tried = true;
  const auto found = [this, &lookup = *next, then](std::optional<RetainedPage> page) {
    if (!page) return then();
    for (const RetainedMessage& each : page->messages) state_->held_bytes += each.message->size();
    lookup.page = std::move(page);
    look_up_next(then);
  };
  ask(*next, true, found);
}

// ---- after SUBACK ----

void RetainedFeed::begin() {
  if (!state_) return;
  state_->unanswered = 0;
  if (!std::exchange(state_->is_feeding, true)) feed();
}

void RetainedFeed::leave_rest_to_successor() {
  if (!state_) return;
  std::vector<DueRetained>& due = session_.hold().record().due_retained;
  due.clear();
  if (state_->under_way && session_.hold().lasts()) due.push_back(*state_->under_way);
  for (const Lookup& lookup : state_->lookups) {
    const bool is_void = lookup.page && !lookup.page->next && lookup.page->messages.empty();
    if (!is_void && session_.hold().lasts()) due.push_back({lookup.filter, lookup.from});
  }
}

// After a crash, the client gets the copies of up to a second again.
void RetainedFeed::save_rest() {
  constexpr std::uint64_t kBetweenSaves = 1000;
  const std::uint64_t now = session_.scope().shard().uptime();
  if (session_.hold().record().due_retained.empty() ||
      (!state_->lookups.empty() && now < state_->saved_at + kBetweenSaves))
    return;
  state_->saved_at = now;
  leave_rest_to_successor();
  session_.hold().save([] {});
}

void RetainedFeed::take_rest_of_predecessor() {
  for (const auto& [filter, from] : session_.hold().record().due_retained) {
    add(filter);
    state_->lookups.back().from = from;
  }
}

void RetainedFeed::feed() {
  constexpr std::uint64_t kTryAgain = 1000;
  for (Fifo<Lookup>& lookups = state_->lookups; lookups.size() > state_->unanswered;) {
    Lookup& lookup = lookups.front();
    const CatalogQueue* queue = session_.filters().queue_of(lookup.filter);
    if (queue && !lookup.page) {
      return ask(lookup, false, [this, &lookup](const std::optional<RetainedPage>& page) {
        lookup.page = page;
        page ? feed() : pause(kTryAgain, [this] { feed(); });
      });
    }
    const RetainedPage page = std::exchange(lookup.page, std::nullopt).value_or(RetainedPage{});
    const FilterSet::Subscription* subscription = session_.filters().find(lookup.filter);
    if (queue && !page.messages.empty())
      state_->under_way = DueRetained{lookup.filter, lookup.from};
    lookup.from = page.next.value_or("");
    if (!queue || !page.next) {
      state_->lookup_bytes -= bytes_of_name(lookup.filter);
      lookups.pop_front();
    }
    if (queue && !page.messages.empty())
      return enqueue(queue->id, !is_mqtt_qos0_queue(*queue->record), subscription->options, page);
  }
  save_rest();
  state_->is_feeding = false;
  state_->held_bytes = 0;
  forget_if_done();
}

void RetainedFeed::enqueue(QueueId queue, bool keeps_backlog,
                           const mqtt::SubscriptionOptions& options, const RetainedPage& page) {
  std::vector<MessageRef> copies;
  std::string subscription(1, '\0');
  amqp::Encoder(subscription).u32(options.id);
  for (const RetainedMessage& each : page.messages) {
    MqttTrailer trailer = MqttTrailer::of(*each.message);
    trailer.is_retained_copy = true;
    trailer.publisher = subscription;
    trailer.qos = std::min(trailer.qos, options.qos);
    trailer.is_last_copy = &each == &page.messages.back();
    if (trailer.token != 0) trailer.token = random_number();
    copies.push_back(with_trailer(*each.message, trailer));
  }
  ++state_->queued_pages;
  send(queue, keeps_backlog, copies);
}

// The queue may be full, or without a leader.
void RetainedFeed::send(QueueId queue, bool keeps_backlog, const std::vector<MessageRef>& copies) {
  constexpr std::uint64_t kTryAgain = 1000;
  const auto taken = [this, queue, keeps_backlog, copies](const PublishAnswer& answer) {
    std::vector<MessageRef> refused;
    for (std::size_t n = 0; n != copies.size() && !answer.gone; ++n) {
      if (!answer.has_taken(n)) refused.push_back(copies[n]);
    }
    if (!refused.empty())
      return pause(kTryAgain, [=, this] { send(queue, keeps_backlog, refused); });
    state_->under_way.reset();
    save_rest();
    keeps_backlog || state_->lookups.empty() ? feed() : await_empty(queue);
  };
  state_->is_page_taken = std::make_shared<std::atomic<bool>>(false);
  const auto answered = [is_taken = state_->is_page_taken, count = copies.size(),
                         then = session_.later<PublishAnswer>(taken)](const PublishAnswer& answer) {
    std::size_t n = 0;
    while (n != count && answer.has_taken(n)) ++n;
    *is_taken = n == count;
    then(answer);
  };
  session_.scope().shard().publish_to(queue, std::vector(copies), answered);
}

void RetainedFeed::await_empty(QueueId queue) {
  constexpr std::uint64_t kLookAgain = 20;
  const auto counted = session_.later<std::uint64_t>([this, queue](std::uint64_t ready) {
    ready == 0 ? feed() : pause(kLookAgain, [this, queue] { await_empty(queue); });
  });
  session_.scope().shard().routes().tell(
      queue, CountCall{},
      {.then = [counted](const QueueAnswer& answer) { counted(answer.messages); }});
}

void RetainedFeed::pause(std::uint64_t milliseconds, std::function<void()> then) {
  session_.scope().shard().run_after(std::chrono::milliseconds(milliseconds),
                                     session_.later<>(std::move(then)));
}

// ---- deliveries ----

void RetainedFeed::note_live(std::string_view topic, std::size_t hash) {
  constexpr std::size_t kMostTopicBytes = std::size_t{256} << 10;
  if (const auto known = state_->newest.find(topic); known != state_->newest.end()) {
    known->second = hash;
  } else if (state_->topic_bytes < kMostTopicBytes) {
    state_->topic_bytes += bytes_of_name(topic);
    state_->newest.emplace(topic, hash);
  }
}

std::optional<std::uint32_t> RetainedFeed::subscription_of(const MqttTrailer& trailer) {
  if (!trailer.is_retained_copy || !trailer.publisher.starts_with('\0')) return std::nullopt;
  return amqp::Decoder(trailer.publisher.substr(1)).u32();
}

bool RetainedFeed::admits(const MqttView& view) {
  const MqttTrailer& trailer = view.trailer();
  if (!state_ && !trailer.is_retained_copy) return true;
  const std::size_t hash = std::hash<std::string_view>{}(view.message().body());
  if (!trailer.is_retained_copy) {
    note_live(view.routed_topic(), hash);
    return true;
  }
  bool is_current = view.expiry(session_.scope().shard()) != 0;
  if (!state_) return is_current;
  if (const auto newest = state_->newest.find(view.routed_topic()); newest != state_->newest.end())
    is_current = is_current && newest->second == hash;
  if (trailer.is_last_copy && state_->queued_pages != 0) --state_->queued_pages;
  if (state_->queued_pages == 0) state_->under_way.reset();
  forget_if_done();
  return is_current;
}

void RetainedFeed::forget_if_done() {
  if (!state_->is_feeding && state_->lookups.empty() && state_->queued_pages == 0) state_.reset();
}

}  // namespace coney
