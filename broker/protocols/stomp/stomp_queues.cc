#include "broker/protocols/stomp/stomp_queues.h"

#include "amqp/methods.h"
#include "broker/client/queue_requests.h"
#include "broker/protocols/stomp/message_frame.h"
#include "broker/protocols/stomp/stomp_declarations.h"

namespace coney {
namespace {

// A subscriber may have made the queue transient or auto-delete, as for Spring's user destinations.
// That is no error for a sender who does not mention these flags.
bool accepts_any_flags(const stomp::Frame& frame) {
  return frame.command == stomp::Command::kSend && !frame.find("durable") &&
         !frame.find("exclusive") && !frame.find("auto-delete");
}

}  // namespace

bool StompQueues::is_declared(std::string_view name) {
  const std::uint64_t version = client_.catalog().version();
  if (version == checked_version_ && name == checked_name_) return true;
  if (!declared_.contains(name) || !client_.vhost().find_queue(name)) return false;
  checked_version_ = version;
  checked_name_ = name;
  return true;
}

void StompQueues::declare(const stomp::Frame& frame, const std::string& name, const Then& then) {
  QueueRecord record{.vhost = client_.vhost_name(), .name = name};
  if (const auto error = describe_named_queue(frame, record)) return answers_.refuse(*error);
  const CatalogQueue* existing = client_.vhost().find_queue(name);
  if (existing && declared_.contains(name)) {
    record = *existing->record;  // The declare still renews a queue that is on its way out.
  } else if (existing && accepts_any_flags(frame) && !existing->record->exclusive) {
    record.durable = existing->record->durable;
    record.auto_delete = existing->record->auto_delete;
  }
  client_.handles(amqp::QueueDeclare::kMethod.id);
  client_.authorise([this, record = std::move(record), then] {
    declare_queue(client_, record, [this, then](const QueueCounts& queue) {
      remember(queue.name);
      then();
    });
  });
}

// A queue that is forgotten is only declared once more.
void StompQueues::remember(const std::string& name) {
  constexpr std::size_t kMostNames = 10'000;
  if (declared_.size() == kMostNames) declared_.clear();
  declared_.insert(name);
}

const std::string* StompQueues::find_temporary(std::string_view destination) {
  const auto found = temporary_.find(destination);
  if (found == temporary_.end()) return nullptr;
  if (consumers_.find_tag(stomp_consumer_tag(destination, {}))) return &found->second;
  temporary_.erase(found);  // The queue has been deleted.
  return nullptr;
}

void StompQueues::open_temporary(std::string_view destination, const Then& then) {
  const auto subscribe = [this, id = std::string(destination), then](const QueueCounts& queue) {
    client_.handles(amqp::BasicConsume::kMethod.id);
    client_.authorise([this, id, name = queue.name, then] {
      const std::string tag = stomp_consumer_tag(id, {});
      consumers_.subscribe({name, tag, true}, [this, id, name, then](const Consumer&) {
        temporary_[id] = name;
        // `then` may close the channel, which must not happen while a consumer is starting.
        client_.requests().pause({}, then);
      });
    });
  };
  client_.handles(amqp::QueueDeclare::kMethod.id);
  client_.authorise([this, subscribe] {
    declare_queue(client_, {.vhost = client_.vhost_name(), .auto_delete = true, .exclusive = true},
                  subscribe);
  });
}

}  // namespace coney
