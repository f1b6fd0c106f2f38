#include "mgmt-ui/features/streams/stream_use.h"

#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"

namespace coney::management {
namespace {

Answer stream_unavailable() {
  return error_answer(503, "service_unavailable", "The stream leader is not available");
}

}  // namespace

std::optional<Answer> check_stream_rights(const Call& call, std::initializer_list<Access> rights) {
  const CatalogQueue* stream = queue_of_path(call);
  if (!stream || stream->settings->type != QueueType::kStream) return no_such_object();
  for (const Access access : rights) {
    if (!call.may_use_queue(stream->record->vhost, access, stream->record->name))
      return access_refused();
  }
  return std::nullopt;
}

std::optional<Answer> check_stream_use(const Call& call, std::initializer_list<Access> rights) {
  if (auto refusal = check_stream_rights(call, rights)) return refusal;
  if (call.services.has_stream_calls()) return std::nullopt;
  return error_answer(503, "service_unavailable",
                      "Not all nodes of the cluster have the stream protocol yet");
}

// The stream may have been deleted, or replaced by a queue, since the check.
Reply ask_stream(Call& call, StreamCall question, WithStreamAnswer then) {
  const CatalogQueue* stream = queue_of_path(call);
  if (!stream || stream->settings->type != QueueType::kStream) return no_such_object();
  if (!stream->id.valid()) return stream_unavailable();
  return Later([&call, id = stream->id, question = std::move(question),
                then = std::move(then)](const Respond& respond) {
    call.services.ask(id, question, [id, then, respond](const QueueAnswer& answer) {
      if (answer.stream) return respond_with([&] { return then(*answer.stream); }, respond);
      const bool is_gone = answer.status == QueueStatus::kGone && !is_unanswered(id, answer);
      respond(is_gone ? no_such_object() : stream_unavailable());
    });
  });
}

}  // namespace coney::management
