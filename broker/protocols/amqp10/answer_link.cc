#include "broker/protocols/amqp10/answer_link.h"

namespace coney {

void AnswerLink::add(std::string message) {
  waiting_bytes_ += message.size();
  waiting_.push_back(std::move(message));
  go_on();
}

void AnswerLink::go_on() {
  for (; !waiting_.empty() && may_send() && send({.front = waiting_.front()}); waiting_.pop_front())
    waiting_bytes_ -= waiting_.front().size();
  if (owes_answer() && (!drains() || waiting_.empty() || credit_ == 0) && may_answer())
    answer(waiting_.size());
}

}  // namespace coney
