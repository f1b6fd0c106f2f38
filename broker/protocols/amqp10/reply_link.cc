#include "broker/protocols/amqp10/reply_link.h"

#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

LinkState ReplyLink::describe() const {
  LinkState state = AttachedLink::describe();
  state.queue = queue_;
  return state;
}

void ReplyLink::deliver(const MessageRef& reply) {
  const std::size_t unwritten = waiting_bytes_ + session_.scope().connection().output().size();
  if (waiting_.size() >= credit_ || unwritten >= kMostBytes) return;
  waiting_.push_back(reply);
  waiting_bytes_ += reply->size();
  go_on();
}

void ReplyLink::go_on() {
  for (; !waiting_.empty() && may_send() && send(waiting_.front(), {}); waiting_.pop_front())
    waiting_bytes_ -= waiting_.front()->size();
  if (owes_answer() && (!drains() || waiting_.empty() || credit_ == 0) && may_answer())
    answer(waiting_.size());
}

void ReplyLink::close(const std::function<void()>& then) {
  session_.subscriptions().consumers().cancel(tag_, then);
}

}  // namespace coney
