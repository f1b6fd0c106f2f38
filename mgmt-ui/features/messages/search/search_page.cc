#include "mgmt-ui/features/messages/search/search_page.h"

#include <algorithm>
#include <cassert>

namespace coney::management {
namespace {

// Each such queue would hold the search up for the whole of kBrowsePatience.
bool lacks_connected_majority(const Services& services, const CatalogQueue& queue) {
  const auto is_connected = [&](MemberId member) { return services.is_connected(node_of(member)); };
  return !queue.members.empty() &&
         2 * std::ranges::count_if(queue.members, is_connected) <= std::ssize(queue.members);
}

}  // namespace

std::span<const QueueEntry> queues_from(const Call& call, std::string_view name) {
  if (!call.vhost()) return {};
  const std::span<const QueueEntry> all = call.directory.queues(*call.vhost());
  const auto precedes = [name](const QueueEntry& each) { return each.record()->name < name; };
  return {std::partition_point(all.begin(), all.end(), precedes), all.end()};
}

SearchPage::SearchPage(const Call& call, SearchOrder order)
    : call_(call), order_(std::move(order)) {
  constexpr std::size_t kQueuesPerPage = 100;  // A login backend may be asked about each.
  std::span<const QueueEntry> queues = queues_from(call, order_.from.queue);
  if (queues.size() > kQueuesPerPage) {
    outcome_.next = SearchCursor{queues[kQueuesPerPage].record()->name};
    queues = queues.first(kQueuesPerPage);
  }
  for (const QueueEntry& entry : queues) {
    const QueueRecord& queue = *entry.record();
    if (order_.queues && !order_.queues->matches(queue.name)) continue;
    targets_.push_back({queue.name == order_.from.queue ? order_.from : SearchCursor{queue.name},
                        call.may_use_queue(queue.vhost, Access::kRead, queue.name)});
  }
}

void SearchPage::start(Visit visit, Done done) {
  constexpr std::chrono::milliseconds kPageTime(500);
  visit_ = std::move(visit);
  done_ = std::move(done);
  deadline_ = SearchPace::Clock::now() + kPageTime;
  step();
}

const CatalogQueue* SearchPage::current_queue() const {
  const Vhost* vhost = call_.vhost();
  return vhost ? vhost->find_queue(targets_.front().at.queue) : nullptr;
}

void SearchPage::step() {
  for (; !is_over_ && !targets_.empty(); targets_.pop_front()) {
    if (!targets_.front().may_read) {
      ++outcome_.refused;
    } else if (const CatalogQueue* queue = current_queue()) {
      if (!lacks_connected_majority(call_.services, *queue)) return read(queue->id);
      outcome_.gaps.insert({queue->record->name, "unavailable"});
    }
  }
  if (!targets_.empty()) outcome_.next = targets_.front().at;
  done_(outcome_);
}

void SearchPage::read(QueueId queue) {
  assert(targets_.front().may_read);
  BrowseOrder order{.call = order_.states, .scan = UINT64_MAX, .is_one_slice = true};
  order.call.backward = true;
  order.call.from = targets_.front().at.place;
  const auto visit = [this, queue](const BrowsedMessage& message) {
    is_over_ = !visit_(targets_.front().at.queue, queue, message);
    return !is_over_;
  };
  std::make_shared<Browser>(call_.services, queue, order, order_.filter, visit,
                            std::bind_front(&SearchPage::take, shared_from_this()))
      ->start();
}

void SearchPage::take(const BrowseOutcome& slice) {
  SearchCursor& at = targets_.front().at;
  outcome_.scanned += slice.scanned;
  // A queue that is gone and still defined has lost its node, or has moved.
  if (slice.is_unanswered || (slice.gone && current_queue()))
    outcome_.gaps.insert({at.queue, "unavailable"});
  if (slice.unreadable != 0) outcome_.gaps.insert({at.queue, "unreadable"});
  if (slice.partly_unpacked != 0) outcome_.gaps.insert({at.queue, "partly_unpacked"});
  at.place = slice.next;
  if (!slice.next) targets_.pop_front();

  const auto now = SearchPace::Clock::now();
  is_over_ = is_over_ || now >= deadline_;
  auto* pace = call_.services.component<SearchPace>();
  if (!pace) return step();
  call_.services.run_after(pace->charge(slice, now), [self = shared_from_this()] { self->step(); });
}

}  // namespace coney::management
