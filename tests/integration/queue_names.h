#pragma once
// Finds the queues of a broker in this process by name, and calls them as the management does.

#include <future>
#include <map>
#include <mutex>
#include <string>

#include "broker/server/server.h"
#include "broker/server/server_extension.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"

namespace coney::test {

class QueueNames final : public ServerExtension {
 public:
  std::string_view name() const override { return "queue names"; }
  void apply(const CatalogUpdatePtr& update) override {
    const std::lock_guard lock(mutex_);
    for (const Change& change : update->changes) {
      if (const auto* put = std::get_if<QueuePut>(&change)) ids_[put->record->name] = put->id;
    }
  }
  std::optional<std::string> start(Server&) override { return std::nullopt; }
  void stop() override {}
  QueueId of(const std::string& queue) const {
    const std::lock_guard lock(mutex_);
    return ids_.at(queue);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, QueueId> ids_;
};

inline QueueAnswer ask_queue(Server& server, QueueId queue, QueueCall call) {
  std::promise<QueueAnswer> answered;
  const auto then = [&](QueueAnswer answer) { answered.set_value(std::move(answer)); };
  std::vector<Mail> batch;
  batch.emplace_back(QueueCallMail{queue, {.then = then}, std::move(call)});
  server.context().shards[static_cast<std::size_t>(queue.shard)]->deliver_mail(batch);
  return answered.get_future().get();
}

}  // namespace coney::test
