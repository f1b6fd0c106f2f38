#include "broker/cluster/link_thread.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <cassert>

#include "persistence/thread_name.h"

namespace coney {

namespace {

// The mesh's own connections notice a silent node sooner. These only find a single dead connection.
constexpr std::chrono::seconds kSpreadKeepalive{2}, kSpreadSilence{7};

}  // namespace

LinkThread::LinkThread(std::size_t index)
    : index_(index), thread_([this] {
        name_this_thread("link-" + std::to_string(index_));
        const auto work = boost::asio::make_work_guard(loop_);
        loop_.run();
      }) {}

void LinkThread::stop() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
  const std::lock_guard lock(loop_mutex());
  runs_ = false;
}

bool LinkThread::adopt(const Receiver& lane, const std::shared_ptr<Link>& link) {
  if (!link->move_to(*this, loop_, kSpreadSilence)) return false;
  const std::lock_guard lock(loop_mutex());
  connections_.push_back({lane, link});
  if (connections_.size() == 1) tick_later();
  review();
  return true;
}

void LinkThread::review() {
  boost::asio::post(loop_, locked([this] {
                      for (const auto& [lane, link] : std::vector(connections_)) {
                        const std::string failure = lane->failure();
                        failure.empty() ? link->read_on() : link->close(failure);
                      }
                    }));
}

void LinkThread::tick_later() {
  timer_.expires_after(kSpreadKeepalive);
  timer_.async_wait(locked([this](const auto& error) {
    if (error) return;
    for (const Connection& each : std::vector(connections_)) each.link->tick();
    if (!connections_.empty()) tick_later();
  }));
}

std::vector<LinkThread::Connection>::iterator LinkThread::find(const Link& link) {
  const auto found = std::ranges::find_if(
      connections_, [&link](const Connection& each) { return each.link.get() == &link; });
  assert(found != connections_.end());
  return found;
}

void LinkThread::link_closed(Link& link, const std::string& reason) {
  const auto closed = find(link);
  closed->lane->fail("a connection for messages has ended: " + reason);
  connections_.erase(closed);
}

void LinkThread::link_received(Link& link, Payload message) {
  find(link)->lane->receive(index_, std::move(message), std::chrono::steady_clock::now());
}

bool LinkThread::add(const Receiver& lane, std::vector<Parcel> messages) {
  const std::lock_guard lock(mutex_);
  outgoing_.emplace_back(lane, std::move(messages));
  return outgoing_.size() == 1;
}

void LinkThread::write(bool may_write_here) {
  if (may_write_here) {
    const std::unique_lock lock(loop_mutex(), std::try_to_lock);
    if (lock && runs_) return hand_out();
  }
  boost::asio::post(loop_, locked([this] { hand_out(); }));
}

void LinkThread::hand_out() {
  std::unique_lock lock(mutex_);
  auto outgoing = std::exchange(outgoing_, {});
  lock.unlock();
  for (auto& [lane, messages] : outgoing) {
    const auto to = std::ranges::find(connections_, lane, &Connection::lane);
    if (to == connections_.end()) continue;
    for (Parcel& message : messages) to->link->add(std::move(message));
  }
  // A failed write erases its connection.
  for (std::size_t n = connections_.size(); n != 0; --n) connections_[n - 1].link->write_at_once();
}

}  // namespace coney
