#include "tests/sim/cluster/streams/stream_publisher.h"

#include "tests/sim/cluster/protocols/amqp10_messages.h"

namespace coney::sim::cluster {

StreamPublisher::StreamPublisher(World& world, Dice& dice, Queue& stream)
    : world_(world),
      dice_(dice),
      stream_(stream),
      form_(static_cast<Form>(dice.below(4))),
      largest_(pick<std::size_t>(dice, {20, 500, 4000})),
      number_(world.ledger.new_publisher()),
      name_(dice.one_in(3)
                ? nullptr
                : &TrackedName::add(world, dice, stream, TrackedName::Kind::kPublishingId)) {
  constexpr std::string_view kForms[] = {"single messages", "messages with filter values",
                                         "batches", "compressed batches"};
  note("publishes {} to {} {}", kForms[static_cast<std::size_t>(form_)], stream.name,
       name_ ? "as " + name_->name() : "without a name");
}

// An id that a query returns is as good as a confirm for all entries up to it.
void StreamPublisher::begin(StreamClient& client) {
  client_ = &client;
  began_ = now();
  was_refused_ = false;
  unanswered_.clear();
  link_ = client.declare_publisher(stream_, name_ ? name_->name() : "",
                                   std::bind_front(&StreamPublisher::take, this));
  if (is_forgetful_) {
    last_id_ = name_->query(client).value_or(0);
    return unconfirmed_.clear();
  }
  const TrackedName::Value stored = name_ && !dice_.one_in(3) ? name_->query(client) : std::nullopt;
  if (dice_.one_in(2)) {
    while (!unconfirmed_.empty() && unconfirmed_.begin()->first <= stored)
      confirm(unconfirmed_.begin()->first);
  }
  if (can_go_on()) repeat_entries();
}

// The frames have other boundaries than before, so that a frame may be a duplicate in part.
void StreamPublisher::repeat_entries() {
  std::vector<streams::Published> frame;
  const auto add = [&](const streams::Published& entry) {
    trace(Verbosity::kMessages, "repeats the id {} at {}", entry.id, client_->node().name());
    unanswered_.insert(entry.id);
    frame.push_back(entry);
    if (dice_.one_in(8)) client_->protocol().publish(link_, std::exchange(frame, {}));
  };
  const bool is_in_order = last_confirmed_ && (unconfirmed_.empty() ||
                                               last_confirmed_->id < unconfirmed_.begin()->first);
  if (name_ && is_in_order && dice_.one_in(2)) add(*last_confirmed_);
  for (const auto& [id, entry] : unconfirmed_) {
    add(entry.sent);
    if (name_) continue;
    for (const MessageId message : entry.messages) world_.ledger.sent_again(message);
  }
  if (!frame.empty()) client_->protocol().publish(link_, frame);
}

// ---- new entries ----

MessageId StreamPublisher::add_message(Entry& entry) {
  const bool has_filter_value = form_ == Form::kFiltered && !dice_.one_in(10);
  const MessageId id = world_.ledger.add({.queues = {&stream_},
                                          .publisher = number_,
                                          .size = dice_.below(largest_),
                                          .has_headers = has_filter_value});
  trace(Verbosity::kMessages, "message {} goes to {} at {} with the id {}", id, stream_.name,
        client_->node().name(), entry.sent.id);
  if (has_filter_value) entry.sent.filter_value = filter_value_of(id);
  entry.messages.push_back(id);
  return id;
}

StreamPublisher::Entry StreamPublisher::make_entry() {
  last_id_ += !is_forgetful_ && dice_.one_in(20) ? dice_.between(2, 1000) : 1;
  if (name_ && !name_->was_sent(last_id_)) name_->note_sent(last_id_);
  Entry entry{{.id = last_id_}};
  const bool is_batch = form_ >= Form::kBatches && !dice_.one_in(4);
  std::vector<std::string> messages(is_batch ? dice_.between(1, 5) : 1);
  for (std::string& message : messages) {
    const MessageId id = add_message(entry);
    const std::string body = world_.ledger.body_of(id);
    message = encode_message(
        world_, {.body = body, .is_persistent = id % 2 == 0 || stream_.shovelled_to}, id, {});
  }
  using enum streams::Compression;
  entry.sent.entry = is_batch
                         ? streams::batch_entry(messages, form_ == Form::kBatches ? kNone : kGzip)
                         : streams::plain_entry(messages.front());
  return entry;
}

void StreamPublisher::publish(std::size_t entries) {
  std::vector<streams::Published> frame;
  while (frame.size() != entries) {
    Entry entry = make_entry();
    frame.push_back(entry.sent);
    unanswered_.insert(last_id_);
    unconfirmed_.emplace(last_id_, std::move(entry));
  }
  client_->protocol().publish(link_, frame);
}

// ---- answers ----

void StreamPublisher::take(const streams::Frame& frame) {
  const auto answer = [this](std::uint64_t id) {
    if (unanswered_.erase(id) == 0)
      violate(1, "the id {} is answered, but waits for no answer", id);
  };
  for (const std::uint64_t id : frame.confirmed) {
    answer(id);
    confirm(id);
  }
  for (const auto& [id, code] : frame.refused) {
    trace(Verbosity::kMessages, "the id {} is refused", id);
    answer(id);
    was_refused_ = true;
    if (!world_.is_calm_since(began_) || world_.may_be_gone(stream_)) continue;
    violate(7, "{} refuses the id {} with the code {} while all is calm", stream_.name, id,
            static_cast<int>(code));
  }
}

void StreamPublisher::confirm(std::uint64_t id) {
  auto entry = unconfirmed_.extract(id);
  if (!entry) return;
  for (const MessageId message : entry.mapped().messages) world_.ledger.confirmed(message);
  if (name_) name_->note_stored(id);
  last_confirmed_ = std::move(entry.mapped().sent);
}

void StreamPublisher::await_confirms(std::size_t most) {
  const Time began = now();
  while (!client_->serve(now() + 1s, [&] { return unconfirmed() <= most || !can_go_on(); })) {
    if (is_forgetful_ && !world_.is_calm_since(began)) throw Closed{0, "the publisher gives up"};
    if (now() < began + 10s || !world_.is_calm_since(now() - 2s)) continue;
    violate(7, "{} does not confirm the id {} for {}", client_->node().name(),
            unconfirmed_.begin()->first, stream_.name);
  }
}

}  // namespace coney::sim::cluster
