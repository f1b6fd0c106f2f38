#pragma once
// What a queue knows of the world, without a shard: tests give it these and look at what it says.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "amqp/properties.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/interfaces/queue_journal.h"
#include "persistence/log/log_record.h"

namespace coney::test {

class FakeHost final : public QueueHost {
 public:
  explicit FakeHost(const Config& config = plain_config()) : QueueHost(ShardId{0}, config) {}

  std::uint64_t wall_time() const override { return time + clock_error; }
  std::uint64_t uptime() const override { return time; }
  void wake_queue_at(QueueId, std::uint64_t) override {}
  void wake_queue_at_uptime(QueueId, std::uint64_t when) override {
    if (when > kOverdue && when + kOverdue < time) ++overdue_wakes;
  }
  void answer(QueueCaller caller, QueueId, QueueAnswer answer) override {
    if (caller.then) caller.then(std::move(answer));
  }
  void deliver(DeliverMail&& mail, const ConsumerOptions&) override {
    for (std::uint32_t n = 0; n != mail.messages.size(); ++n) delivered.push_back(mail.one(n));
  }
  void cancel_consumer(const ConsumerKey& consumer) override { cancelled.push_back(consumer); }
  void notify(const ConsumerKey& consumer, const LinkNotice& notice) override {
    notices.push_back({consumer, notice, delivered.size()});
  }
  void scan_later(QueueId) override { ++scans_wanted; }
  void begin_turn() { scan_work_ = 0; }
  void confirm(const ConfirmMail& confirm) override { confirms.push_back(confirm); }
  void end_turn_later(QueueId) override { turn_ends = true; }
  void send_dead_letter(DeadLetterMail letter) override { letters.push_back(std::move(letter)); }
  void tell_of_room(QueueId) override {}
  void queue_changed(QueueId) override {}
  void queue_serves(QueueId) override {}
  void tell_of_changes(QueueId) override {}
  void delete_queue(QueueId, std::string_view) override { ++deletions; }

  std::uint64_t time = 1;  // milliseconds, of both clocks
  std::uint64_t clock_error = 0;
  std::vector<DeliverMail> delivered;
  std::vector<ConsumerKey> cancelled;
  struct Notice {
    ConsumerKey consumer;
    LinkNotice notice;
    std::size_t behind = 0;  // So many deliveries came before it.
  };
  std::vector<Notice> notices;
  int scans_wanted = 0;
  std::vector<ConfirmMail> confirms;
  std::vector<DeadLetterMail> letters;
  bool turn_ends = false;  // the queue has asked for it
  int deletions = 0;
  int overdue_wakes = 0;  // Requests to be woken at a time that has long passed.

 private:
  static constexpr std::uint64_t kOverdue = 500;

  static const Config& plain_config() {
    static const Config config;
    return config;
  }
};

// Keeps nothing: queues live in memory, or are told by the test when the disk has what they said.
class FakeJournal final : public QueueJournal {
 public:
  explicit FakeJournal(bool attached = false) : attached_(attached) {}

  std::set<StoredQueueId> delivery_slots;  // that were asked for
  std::vector<std::function<void(bool)>> waiting_for_disk;
  bool uses_stream_formats = false;

  // What was said in this turn of groups.
  std::vector<GroupRecord> take_group_records() {
    std::vector<GroupRecord> records;
    for (const LogBlock& block : batch_.seal()) {
      constexpr std::size_t kHeader = log_format::BlockHeader::kBytes;
      encoding::Cursor cursor({block.bytes.get() + kHeader, block.size - kHeader});
      for (LogRecord record; cursor.left() != 0 && record.read(cursor);) {
        if (record.kind == log_format::RecordKind::kEntry) records.push_back(record.group);
      }
    }
    return records;
  }
  void set_window(std::uint64_t bytes) { queue_window_ = bytes; }
  void set_stale_chunks(std::set<StoredQueueId> queues) { with_stale_chunks_ = std::move(queues); }
  void begin_epoch(LogEpoch epoch) { epoch_ = epoch; }
  // The end of a turn. Whether somebody is to be told of its records.
  bool submit() {
    ++turn_;
    batch_ = {};
    return std::exchange(asked_, false);
  }

  bool attached() const override { return attached_; }
  void confirm_when(Durability, const ConfirmMail&) override {}
  void tell_when(Durability, QueueId) override { asked_ = true; }
  void call_when(Durability, std::function<void(bool)> then) override {
    waiting_for_disk.push_back(std::move(then));
  }
  void joins_transaction(TxId, QueueId) override {}
  StorageResult<DeliverySlot> delivery_slot(StoredQueueId queue) override {
    delivery_slots.insert(queue);
    return DeliverySlot();
  }
  void forget_earlier_chunks(StoredQueueId) override {}
  void release_delivery_slot(StoredQueueId) override {}
  void use_stream_formats() override { uses_stream_formats = true; }
  void write(const LaneId&, ChunkNumber, std::shared_ptr<const Chunk>) override {}
  void read(const LaneId&, ChunkNumber, const ChunkRef&) override {}
  void read_once(const ChunkRef&, ChunkThen) override {}
  bool begin_move(const std::shared_ptr<SegmentFile>&) override { return false; }
  bool congested() const override { return false; }

 private:
  const bool attached_;
  bool asked_ = false;
};

inline std::shared_ptr<const QueueRecord> queue_record(std::string name) {
  auto record = std::make_shared<QueueRecord>();
  record->vhost = "/";
  record->name = std::move(name);
  return record;
}

inline MessageRef queue_message(std::string_view body) {
  std::string header;
  amqp::encode_content_header(header, body.size(), amqp::PropertyList{});
  MessageBuilder builder("", "q", header, body.size(), false);
  builder.append(body);
  return builder.finish();
}

}  // namespace coney::test
