#include "mgmt-ui/features/messages/watch/tap.h"

#include "broker/model/amqp10_message/run_messages.h"
#include "broker/model/message/stream_run.h"
#include "mgmt-ui/features/messages/watch/event.h"

namespace coney::management::watch {

void Tap::see(const MessageStep& step, std::span<const MessageRef> messages) {
  if (purpose_of(step.queue, true) == QueuePurpose::kState) return;
  for (const WatchPtr& watch : watches_) {
    if (watch->vhost != step.vhost) continue;
    for (const MessageRef& message : messages) look_at(*watch, step, message);
  }
}

void Tap::miss(const MessageStep& step) {
  if (purpose_of(step.queue, true) == QueuePurpose::kState) return;
  for (const WatchPtr& watch : watches_) {
    if (watch->vhost == step.vhost && watch->recording.runs(now_())) watch->recording.miss();
  }
}

void Tap::look_at(Watch& watch, const MessageStep& step, const MessageRef& message) {
  const Clock::time_point began = now_();
  if (!watch.recording.runs(began)) return;
  if (began >= second_ends_at_) {
    second_ends_at_ = began + std::chrono::seconds(1);
    spent_ = {};
  }
  const std::optional<StreamRun> run = StreamRun::of(*message);
  if (spent_ >= kShareOfSecond) return watch.recording.skip(run ? run->messages : 1);
  if (run) {
    for (const MessageRef& each : messages_in_run(*message, step.queue, config_)) {
      if (each && watch.recording.runs(began)) record(watch, step, each);
    }
  } else {
    record(watch, step, message);
  }
  spent_ += now_() - began;
}

void Tap::record(Watch& watch, const MessageStep& step, const MessageRef& message) {
  const Vhost* vhost = watch.order.matches(message) ? catalog_.find_vhost(step.vhost) : nullptr;
  if (!vhost) return;
  boost::json::object event = event_of(*vhost, step, *message);
  if (!watch.owner.admit(catalog_, *vhost, event)) return;
  event["node"] = config_.node_name;
  event["time_us"] =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  watch.recording.add(event, now_());
}

}  // namespace coney::management::watch
