#include "broker/protocols/amqp10/management_links.h"

#include "broker/protocols/amqp10/amqp10_session.h"
#include "broker/protocols/amqp10/answer_link.h"

namespace coney {

namespace condition = amqp10::condition;

ManagementLinks::ManagementLinks(Amqp10Session& session, ManagementNode::RenewToken renew_token)
    : session_(session), node_(session.scope(), std::move(renew_token), [this](std::string answer) {
        send_answer(std::move(answer));
      }) {}

void ManagementLinks::take(IncomingLink& link, const IncomingDelivery& request) {
  const AnswerLink* answers = find_answer_link(link.terms().name);
  if (!answers) {
    return session_.fail({condition::kPreconditionFailed,
                          "the management link pair has no link for answers with the same name"});
  }
  if (answers->is_full()) {
    return session_.fail({condition::kResourceLimitExceeded,
                          "too many answers of the management node wait for credit"});
  }
  session_.end_batch();
  session_.scope().begin_request();
  session_.publisher().accept(link, request);
  asking_pair_ = link.terms().name;
  session_.catch_errors([this](const ProtocolError& error) { return node_.answer_with(error); });
  if (auto fault = node_.handle(std::string(request.payload)))
    session_.detacher().detach(link, {condition::kDecodeError, std::move(*fault)});
}

void ManagementLinks::send_answer(std::string answer) {
  AnswerLink* link = session_.closing() ? nullptr : find_answer_link(asking_pair_);
  if (link) link->add(std::move(answer));
}

AnswerLink* ManagementLinks::find_answer_link(std::string_view name) {
  AnswerLink* found = nullptr;
  session_.links().visit([&found, name](AttachedLink& link) {
    if (!found && link.terms().name == name) found = dynamic_cast<AnswerLink*>(&link);
  });
  return found;
}

}  // namespace coney
