#include "broker/access/rules/permitted_command.h"

#include <cassert>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/model/arguments/queue_purpose.h"

namespace coney {
namespace {

class CommandRules {
 public:
  explicit CommandRules(Requester& requester) : requester_(requester) {}

  MaybeError operator()(DeclareExchange& command) {
    return check_exchange_declaration(requester_, command.record, false);
  }
  MaybeError operator()(DeleteExchange& command) {
    return check_exchange_deletion(requester_, command.vhost, command.name);
  }
  MaybeError operator()(DeclareQueue& command) {
    if (auto error = check_configuring(command.record.vhost, command.record.name)) return error;
    return check_dead_letter_rights(requester_, command.record);
  }
  MaybeError operator()(DeleteQueue& command) {
    return check_configuring(command.vhost, command.name);
  }
  MaybeError operator()(Bind& command) {
    if (auto error = check_bind(requester_, command.record)) return error;
    return add_topic_rights(command);
  }
  MaybeError operator()(Unbind& command) {
    if (auto error = check_unbind(requester_, command.record)) return error;
    return add_topic_rights(command);
  }
  // A login backend gets all questions at once.
  MaybeError operator()(AllOrNothing& all) {
    MaybeError first;
    for (auto& command : all.commands) {
      if (MaybeError error = std::visit(*this, command); !first) first = std::move(error);
    }
    return first;
  }
  MaybeError operator()(auto& /*for_operators*/) {
    return permission_error("a client cannot make this change");
  }

 private:
  // A queue with state serves many clients. An administrator can delete it over HTTP.
  MaybeError check_configuring(std::string_view vhost, std::string_view queue) {
    const Question configures = queue_question(vhost, Access::kConfigure, queue);
    if (purpose_of(queue, true) == QueuePurpose::kState)
      return access_refusal(requester_, configures);
    return check_access(requester_, configures);
  }

  MaybeError add_topic_rights(auto& command) {
    command.user = requester_.user();
    command.client_id = requester_.client_id();
    command.topic_permit.reset();
    return check_topic_permit(requester_, command.record, command.topic_permit);
  }

  Requester& requester_;
};

}  // namespace

MaybeError PermittedCommand::check(Requester& requester, TopologyCommand command,
                                   std::optional<PermittedCommand>& into) {
  MaybeError error = std::visit(CommandRules(requester), command);
  if (!error) into = PermittedCommand(std::move(command));
  return error;
}

PermittedCommand PermittedCommand::end_of_life(DeleteQueue deletion) {
  assert(!deletion.reason.empty());
  return PermittedCommand(std::move(deletion));
}

PermittedCommand PermittedCommand::state_queue(DeclareQueue declaration) {
  assert(purpose_of(declaration.record.name, true) == QueuePurpose::kState);
  return PermittedCommand(std::move(declaration));
}

PermittedCommand PermittedCommand::of_queue(StoredQueueId id, std::optional<std::uint64_t> messages,
                                            std::optional<ChangeLog::Time> asked_at) const {
  DeleteQueue deletion = std::get<DeleteQueue>(command_);
  deletion.id = id;
  deletion.messages = messages;
  deletion.asked_at = asked_at;
  return PermittedCommand(std::move(deletion));
}

}  // namespace coney
