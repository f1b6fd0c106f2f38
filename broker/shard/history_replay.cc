#include "broker/shard/history_replay.h"

#include "broker/model/message/message_draft.h"
#include "broker/shard/publish_in_time.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_routes.h"
#include "broker/topology/exchange_queues.h"

namespace coney {
namespace {

class HistoryReplay : public std::enable_shared_from_this<HistoryReplay> {
 public:
  HistoryReplay(Shard& shard, BindingRecord binding, QueueId history, std::function<void()> then)
      : shard_(shard), binding_(std::move(binding)), history_(history), then_(std::move(then)) {}

  // The queue answers a count only after it has stored all earlier publishes.
  void start() {
    const auto counted = [self = shared_from_this()](const QueueAnswer& answer) {
      self->left_ = static_cast<std::int64_t>(answer.messages);
      self->look();
    };
    shard_.routes().tell(history_, CountCall{}, {.then = shard_.back_here<QueueAnswer>(counted)});
  }

 private:
  void look() {
    if (left_ <= 0) return then_();
    shard_.post(history_.shard, BrowseMail{history_,
                                           {.from = next_, .unacked = false},
                                           shard_.back_here<BrowseSlice>(std::bind_front(
                                               &HistoryReplay::send, shared_from_this()))});
  }

  void send(const BrowseSlice& slice) {
    std::map<QueueId, std::vector<MessageRef>> copies;
    std::uint64_t unreadable = 0;
    for (const BrowsedMessage& each :
         slice.chunk ? messages_of(*slice.chunk, unreadable) : slice.messages) {
      if (left_-- <= 0) break;
      // The copy is persistent only if the original publish was.
      const MessageRef message = MessageDraft(*each.message).finish();
      for (const CatalogQueue* queue : destinations(*message)) copies[queue->id].push_back(message);
    }
    next_ = slice.next;
    if (!next_) left_ = 0;
    answers_ = copies.size();
    for (auto& [queue, messages] : copies) {
      shard_.publish_to(queue, std::move(messages),
                        in_time(shard_, [self = shared_from_this()](const PublishAnswer&) {
                          if (--self->answers_ == 0) self->look();
                        }));
    }
    if (copies.empty()) look();
  }

  std::vector<const CatalogQueue*> destinations(const Message& message) {
    RoutingCatalog& catalog = shard_.catalog();
    if (!catalog.has_binding(binding_)) return {};
    const Vhost& vhost = *catalog.find_vhost(binding_.vhost);
    if (binding_.destination_kind == DestinationKind::kQueue)
      return {vhost.find_queue(binding_.destination)};
    return queues_for(catalog, *vhost.find_exchange(binding_.destination), message);
  }

  Shard& shard_;
  const BindingRecord binding_;
  const QueueId history_;
  std::int64_t left_ = 0;
  const std::function<void()> then_;
  std::optional<MessagePlace> next_;
  std::size_t answers_ = 0;
};

}  // namespace

void replay_history(Shard& shard, const BindingRecord& binding, std::function<void()> then) {
  const Vhost* vhost = shard.catalog().find_vhost(binding.vhost);
  const CatalogQueue* history =
      vhost ? vhost->find_queue(QueuePurpose::kHistory, binding.source) : nullptr;
  if (!history || !history->id.valid()) return then();
  std::make_shared<HistoryReplay>(shard, binding, history->id, std::move(then))->start();
}

}  // namespace coney
