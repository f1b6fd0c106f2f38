#include "broker/access/rules/declare_rules.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/shard/mail.h"
#include "mgmt-ui/http/routing/change_log.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

// Deleting a queue: its shard says whether it may go, then the topology takes it out.

namespace coney::management {

namespace {

Reply delete_queue(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue) return no_such_object();
  const std::string text = queue_text(queue->record->name, queue->record->vhost);
  if (!call.may_use_queue(queue->record->vhost, Access::kConfigure, queue->record->name)) {
    return access_refused();
  }
  if (queue->owner.valid()) return locked(*queue);
  // RabbitMQ's stream queues do not look at whether they are empty.
  const bool is_stream = queue->settings->type == QueueType::kStream;
  const DeleteCall command{call.request.flag("if-unused"),
                           call.request.flag("if-empty") && !is_stream};
  DeleteQueue removal{queue->record->vhost, queue->record->name, queue->stored_id};
  if (command.has_condition()) removal.asked_at = coney::ChangeLog::Clock::now();
  return Later([&call, id = queue->id, command, removal, text](Respond respond) {
    call.services.ask(
        id, command, [&call, id, command, removal, text, respond](QueueAnswer answer) {
          if (auto error = check_deletion_answer(answer, removal.vhost, removal.name))
            return respond(error_answer(*error));
          if (command.has_condition() && is_unanswered(id, answer))
            return respond(queue_unavailable());
          DeleteQueue counted = removal;
          if (answer.status == QueueStatus::kOk) counted.messages = answer.messages;
          call.services.submit_for(
              call.actor(), counted,
              [&call, text, respond, messages = answer.messages](TopologyAnswer done) {
                if (!done.error) log_removal(call, "deleted", text, messages);
                respond(done.error ? error_answer(*done.error) : no_content());
              });
        });
  });
}

}  // namespace

Handler queue_deletion() {
  return delete_queue;
}

}  // namespace coney::management
