// What a stream does for the stream protocol, with and without replicas.

#include "tests/unit/broker/queue/queue_nodes.h"
#include "tests/unit/broker/queue/stream/lone_stream.h"

namespace coney::test {
namespace {

const QueryTracked kIdOfP{Tracked::kPublishingId, "p"}, kOffsetOfC{Tracked::kOffset, "c"};

std::optional<std::uint64_t> value_in(const LateAnswer& answer) {
  return answer->value().stream->value;
}

// ---- without replicas ----

TEST(LoneStream, ARunItsDuplicateAndAQueryWaitForTheDisk) {
  LoneStream stream;
  EXPECT_EQ(stream.publish(named_run("ab", 1)), PublishOutcome::kLater);
  EXPECT_EQ(stream.publish(named_run("ab", 1)), PublishOutcome::kLater);
  const LateAnswer id = call_stream(stream.queue, kIdOfP);
  EXPECT_TRUE(stream.host.confirms.empty() && !*id);
  stream.write();
  EXPECT_EQ(stream.host.confirms.size(), 2U);
  EXPECT_EQ(value_in(id), 2U);
  EXPECT_EQ(shown_entries(stream.entries()), "0:ab");
}

TEST(LoneStream, ADuplicateOfACommittedRunIsTakenWithoutAConfirm) {
  LoneStream stream;
  stream.publish(named_run("ab", 1));
  stream.write();
  EXPECT_EQ(stream.publish(named_run("b", 2)), PublishOutcome::kTaken);
  EXPECT_EQ(stream.publish(named_run("d", 4, 3)), PublishOutcome::kRefused);
  EXPECT_EQ(stream.host.confirms.size(), 1U);
}

TEST(LoneStream, AFailedWriteDelaysTheConfirmUntilItIsRepeated) {
  LoneStream stream;
  stream.publish(named_run("a", 1));
  stream.write(false);
  stream.publish(named_run("b", 2, 1));
  stream.write();
  EXPECT_TRUE(stream.host.confirms.empty());
  stream.queue.retry_disk();
  stream.write();
  EXPECT_EQ(stream.host.confirms.size(), 2U);
  EXPECT_EQ(shown_entries(stream.entries()), "0:a 1:b");
}

TEST(LoneStream, AStoredOffsetIsAnsweredByTheDiskAndTakesNoOffset) {
  LoneStream stream;
  const LateAnswer first = call_stream(stream.queue, StoreOffset{"c", 5});
  EXPECT_FALSE(*first);
  stream.write();
  EXPECT_EQ(value_in(first), std::nullopt);
  const LateAnswer forgotten = call_stream(stream.queue, StoreOffset{"c"});
  stream.write();
  EXPECT_EQ(value_in(forgotten), 5U);
  EXPECT_EQ(value_in(call_stream(stream.queue, kOffsetOfC)), std::nullopt);
  const LateAnswer lost = call_stream(stream.queue, StoreOffset{"c", 6});
  stream.write(false);
  EXPECT_EQ(lost->value().status, QueueStatus::kNoLeader);
  EXPECT_EQ(call_stream(stream.queue, InspectStream{})->value().stream->extent.end, 0U);
}

TEST(LoneStream, AQueryReturnsNoOffsetThatACrashCouldUndo) {
  LoneStream stream;
  call_stream(stream.queue, StoreOffset{"c", 5});
  const LateAnswer early = call_stream(stream.queue, kOffsetOfC);
  EXPECT_FALSE(*early);
  stream.write(false);
  EXPECT_EQ(early->value().status, QueueStatus::kNoLeader);
  const LateAnswer later = call_stream(stream.queue, kOffsetOfC);
  EXPECT_FALSE(*later);
  stream.write();
  EXPECT_EQ(value_in(later), 5U);
  EXPECT_EQ(value_in(call_stream(stream.queue, kOffsetOfC)), 5U);
}

TEST(LoneStream, OnlyRunsAndTrackingNeedTheNewerFormat) {
  LoneStream plain, with_run, with_offset;
  plain.publish(queue_message("a"));
  plain.write();
  plain.entries();
  call_stream(plain.queue, kOffsetOfC);
  EXPECT_FALSE(plain.journal.uses_stream_formats);
  with_run.publish(run_of_letters("a"));
  EXPECT_TRUE(with_run.journal.uses_stream_formats);
  call_stream(with_offset.queue, StoreOffset{"c", 1});
  EXPECT_TRUE(with_offset.journal.uses_stream_formats);
}

TEST(LoneStream, AReadEndsEmptyAfterItsTimeOrWithTheStream) {
  LoneStream stream;
  const LateAnswer early = call_stream(stream.queue, ReadEntries{3});
  stream.host.time += 1;
  const LateAnswer late = call_stream(stream.queue, ReadEntries{});
  stream.host.time += ReadEntries::kLongestWait - 1;
  stream.queue.on_time();
  EXPECT_EQ(early->value().stream->next, 3U);
  EXPECT_FALSE(*late);
  stream.queue.retire();
  EXPECT_TRUE(*late);
}

// ---- with replicas ----

class StreamCalls : public QueueNodes {
 protected:
  StreamCalls() : QueueNodes(QueueType::kStream) {}

  void send(std::size_t at, MessageRef message) {
    node(at).queue->publish(std::move(message), {kClient, 1, ++node(at).published}, {}, {});
  }
  template <typename What>
  StreamAnswer answer_at(std::size_t at, What what) {
    const LateAnswer answer = call_stream(*node(at).queue, std::move(what));
    run();
    wait(*answer ? 0 : 1000);
    return *answer->value().stream;
  }
  std::string entries_at(std::size_t at) {
    return shown_entries(answer_at(at, ReadEntries{0, {}, UINT32_MAX}).entries);
  }
  void join(std::size_t at, std::string group = "") {
    SubscribeCall call{kMember, options(0), nullptr};
    call.options.has_link_credit = true;
    call.reading = std::make_unique<const StreamReading>(
        StreamReading{.reader = StreamReader{std::move(group), {}, at}});
    node(at).queue->call(std::move(call), {.then = [](const auto&) {}});
    run();
  }

  static constexpr ConsumerKey kMember{kClient, 1, 1};
};

TEST_F(StreamCalls, EveryReplicaHasTheRunsAtTheSameOffsetsAndReadsThemItself) {
  join(3);
  send(2, run_of_letters("abc"));
  publish(2, "d");
  send(2, run_of_letters("ef"));
  run();
  for (const std::size_t at : {1, 2, 3}) {
    const LateAnswer answer = call_stream(*node(at).queue, ReadEntries{1, {}, UINT32_MAX});
    turn(node(at));
    EXPECT_EQ(shown_entries(answer->value().stream->entries), "0:abc 3:d 4:ef") << at;
    EXPECT_TRUE(node(at).journal.uses_stream_formats);
  }
}

TEST_F(StreamCalls, AFollowerGivesNothingThatIsNotCommitted) {
  join(3);
  const LateAnswer answer = call_stream(*node(3).queue, ReadEntries{});
  held_raft_.emplace();
  send(1, run_of_letters("ab"));
  run();
  EXPECT_FALSE(*answer);
  wire_ = *std::exchange(held_raft_, std::nullopt);
  run();
  EXPECT_EQ(shown_entries(answer->value().stream->entries), "0:ab");
}

TEST_F(StreamCalls, AConsumerOnThePublishersNodeGetsMessagesAndNoRun) {
  for (const std::size_t at : {1, 2}) consume(at, 100);
  for (const std::size_t at : {1, 2}) {
    send(at, run_of_letters("ab"));
    run();
    send(at, run_of_letters("c"));
    run();
  }
  for (const std::size_t at : {1, 2})
    EXPECT_EQ(delivered(at), (std::vector<std::string>{"a", "b", "c", "a", "b", "c"}));
}

TEST_F(StreamCalls, ADuplicateIsConfirmedOnlyWithItsOriginal) {
  held_raft_.emplace();
  send(2, named_run("ab", 1));
  run();
  send(3, named_run("ab", 1));
  send(3, named_run("bc", 2));
  run();
  EXPECT_EQ(confirmed(2) + confirmed(3), 0U);
  wire_ = *std::exchange(held_raft_, std::nullopt);
  wait(1000);
  EXPECT_EQ(confirmed(2) + confirmed(3), 3U);
  EXPECT_EQ(entries_at(2), "0:ab 2:c");
}

TEST_F(StreamCalls, IdsAndOffsetsOutlastTheLeader) {
  send(2, named_run("ab", 1));
  answer_at(2, StoreOffset{"c", 1});
  held_raft_.emplace();
  send(2, named_run("c", 3, 2));
  run();
  held_raft_.reset();
  lose(1);
  wait(2000);
  send(3, named_run("abcd", 1));
  wait(1000);
  EXPECT_EQ(confirmed(2), 2U);
  EXPECT_EQ(entries_at(3), "0:ab 2:c 3:d");
  EXPECT_EQ(answer_at(3, kIdOfP).value, 4U);
  EXPECT_EQ(answer_at(3, kOffsetOfC).value, 1U);
}

TEST_F(StreamCalls, ADelayedOffsetDoesNotLowerOneThatIsNotCommittedYet) {
  constexpr auto kDelayed = StoreOffset::Urgency::kDelayed;
  answer_at(2, StoreOffset{"c", 10});
  held_raft_.emplace();
  call_stream(*node(3).queue, StoreOffset{"c", 30, kDelayed, 9000});
  run();
  call_stream(*node(2).queue, StoreOffset{"c", 20, kDelayed, 1000, 10});
  run();
  wire_ = *std::exchange(held_raft_, std::nullopt);
  wait(1000);
  EXPECT_EQ(answer_at(3, kOffsetOfC).value, 30U);
}

TEST_F(StreamCalls, ALeaderThatWasPausedTellsNoOldId) {
  send(1, named_run("a", 1));
  run();
  lose(1);
  wait(2000);
  send(2, named_run("b", 2, 1));
  run();
  node(1).is_up = true;
  const LateAnswer answer = call_stream(*node(1).queue, kIdOfP);
  turn(node(1));
  EXPECT_FALSE(*answer);
  wire_.clear();
  bring_back(1);
  wait(2000);
  EXPECT_EQ(value_in(answer), 2U);
}

TEST_F(StreamCalls, ACopyBringsRunsAndTracking) {
  send(1, named_run("ab", 1));
  answer_at(1, StoreOffset{"forgotten", 1});
  wait(1000);
  lose(3);
  answer_at(1, StoreOffset{"forgotten"});
  answer_at(1, StoreOffset{"c", 7});
  const std::string entries = plain_entry(std::string(100'000, 'x')) + plain_entry("y");
  for (std::uint64_t id = 3; id != 243; id += 2) {
    send(1, run_of_entries(entries, {.publisher = StreamRun::Publisher{"p", id}}));
    run();
  }
  int parts = 0;
  change_on_wire_ = [&parts](OnItsWay& each) {
    parts += std::holds_alternative<CopyPart>(each.message);
  };
  bring_back(3);
  wait(5000);
  ASSERT_NE(parts, 0);
  transfer_to(3);
  const StreamAnswer state = answer_at(3, InspectStream{});
  EXPECT_EQ(state.offsets, (std::vector<TrackedValue>{{"c", 7}}));
  EXPECT_EQ(state.publishers, (std::vector<TrackedValue>{{"p", 242}}));
  const StreamAnswer all = answer_at(3, ReadEntries{0, {}, UINT32_MAX});
  EXPECT_EQ(all.entries.size(), 121U);
  EXPECT_TRUE(std::ranges::all_of(all.entries, [](const auto& each) { return each.count() == 2; }));
}

TEST_F(StreamCalls, AStreamInUseKeepsItsTrackingAndItsReadsWhenItGetsReplicas) {
  for (std::size_t n = 1; n <= kNodes; ++n)
    nodes_[n] = std::make_unique<Node>(n, wire_, 1, false, QueueType::kStream);
  Node& home = node(1);
  auto lone = std::make_unique<StreamQueue>(home.host, home.journal, home.pages, Node::kQueue,
                                            queue_record("q"), home.settings, Node::kStored);
  lone->publish(named_run("ab", 1), {}, {}, {});
  call_stream(*lone, StoreOffset{"c", 1});
  const LateAnswer read = call_stream(*lone, ReadEntries{2});
  home.journal.submit();
  lone->logged(true);
  ASSERT_TRUE(lone->may_be_replicated());
  home.put_proxy(StreamQueue::take_over(std::move(lone), home.place));
  for (const std::size_t other : {2, 3}) node(other).queue->bootstrap();
  wait(3000);
  send(2, named_run("bc", 2));
  run();
  EXPECT_EQ(shown_entries(read->value().stream->entries), "2:c");
  lose(1);
  wait(2000);
  EXPECT_EQ(entries_at(3), "0:ab 2:c");
  EXPECT_EQ(answer_at(3, kOffsetOfC).value, 1U);
  EXPECT_EQ(answer_at(3, kIdOfP).value, 3U);
}

TEST_F(StreamCalls, ANewLeaderKeepsTheActiveMemberUntilItsNodeIsLost) {
  join(3, "g");
  join(2, "g");
  wait(1000);
  ASSERT_EQ(node(3).host.notices.size(), 1U);
  const LinkNotice notice = node(3).host.notices[0].notice;
  EXPECT_EQ(notice.kind, LinkNotice::Kind::kActive);
  node(3).queue->grant(kMember,
                       {.holds_turn = true, .turn = static_cast<std::uint32_t>(notice.question)});
  transfer_to(2);
  const auto is_told_to_begin = [this] {
    return std::ranges::any_of(node(2).host.notices, [](const auto& each) {
      return each.notice.kind == LinkNotice::Kind::kActive;
    });
  };
  EXPECT_FALSE(is_told_to_begin());
  lose(3);
  wait(1000);
  EXPECT_TRUE(is_told_to_begin());
}

TEST_F(StreamCalls, BrowsingThroughAnotherNodeShowsTheMessagesInRuns) {
  send(2, run_of_letters("abcd"));
  run();
  BrowseSlice slice;
  node(3).queue->browse({.from = MessagePlace{0, 1}, .most = 2},
                        [&slice](BrowseSlice given) { slice = std::move(given); });
  run();
  ASSERT_EQ(slice.messages.size(), 2U);
  EXPECT_EQ(slice.messages[1].message->body(), "c");
  EXPECT_EQ(slice.next, (MessagePlace{0, 3}));
}

TEST_F(StreamCalls, ANodeThatReturnsOffersItsReplicaOnlyAfterTheLeadersReport) {
  const auto place = [this] { return answer_at(2, LocateStream{}); };
  EXPECT_TRUE(place().is_read_here);
  held_raft_.emplace();  // The lost link starts no election.
  set_reachable(2, false);
  set_reachable(2, true);
  ASSERT_EQ(place().leader, number(1));
  EXPECT_FALSE(place().is_read_here);
  EXPECT_EQ(place().replicas, std::vector{number(3)});
  node(1).queue->report();
  run();
  EXPECT_TRUE(place().is_read_here);
  EXPECT_EQ(place().replicas.size(), 2U);
}

}  // namespace
}  // namespace coney::test
