#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "broker/model/exchange/topic_exchange.h"
#include "broker/protocols/mqtt/state/topic_search.h"
#include "protocols/mqtt/topic.h"
#include "tests/property/protocols/mqtt/topic_model.h"

namespace coney {
namespace {

using mqtt::test::naively_matches;

// The exchange may find more, which each subscriber's connection then leaves out. It must be exact
// if no name has a character that means something in a key.
TEST(MqttTopicProperty, TheTopicExchangeFindsTheKeyOfEveryFilterThatMatches) {
  mqtt::test::RandomNames names;
  TopicExchange exchange;
  std::vector<std::string> filters;
  for (DestinationIndex n = 0; n != 100; ++n)
    exchange.add(mqtt::key_of(filters.emplace_back(names.filter())), {}, n);
  for (int round = 0; round != 200; ++round) {
    const std::string topic = names.topic();
    std::vector<DestinationIndex> found;
    exchange.match_path(topic, found);
    for (DestinationIndex n = 0; n != filters.size(); ++n) {
      const bool is_wanted = naively_matches(filters[n], topic);
      if (!is_wanted && (topic + filters[n]).find_first_of(".*$") != std::string::npos) continue;
      ASSERT_EQ(std::ranges::count(found, n) != 0, is_wanted) << filters[n] << " " << topic;
    }
  }
}

// A search that has used its steps up goes on where it has stopped, as one for a further page does.
std::multiset<std::string> search_in_steps(const KeyedIndex& index, const std::string& filter,
                                           std::size_t most_steps, bool takes_any_order) {
  std::multiset<std::string> found;
  for (std::optional<std::string> from = ""; from;) {
    std::size_t steps = most_steps;
    TopicSearch search(index, filter, *from, takes_any_order);
    while (const std::string* topic = search.next(steps)) found.insert(*topic);
    from = search.rest();
  }
  return found;
}

TEST(MqttTopicProperty, TheSearchForRetainedMessagesFindsEachMatchOnce) {
  mqtt::test::RandomNames names;
  KeyedIndex index([left = 20](std::uint64_t) mutable { return --left > 0; }, true);
  for (QueuePosition n = 0; n != 900; ++n) {
    const auto value = n % 3 == 0 ? std::nullopt : std::optional<std::string_view>("v");
    index.apply(n, KeyedRecord{names.topic(), {}, value}.encode(), 0);
  }
  for (std::size_t round = 0; round != 90; ++round) {
    const std::string filter = names.filter();
    std::multiset<std::string> wanted;
    for (const auto& [topic, entry] : index.entries()) {
      if (!entry.is_tombstone && naively_matches(filter, topic)) wanted.insert(topic);
    }
    ASSERT_EQ(search_in_steps(index, filter, round % 3 == 0 ? 1 : 400, round % 2 == 0), wanted)
        << filter;
  }
}

TEST(MqttTopicProperty, ASearchCostsAsMuchAsItFinds) {
  KeyedIndex index([](std::uint64_t) { return false; }, true);
  for (QueuePosition n = 0; n != 3000; ++n) {
    const std::string topic = "home/" + std::to_string(n) + (n % 1000 == 0 ? "/alarm" : "/state");
    index.apply(n, KeyedRecord{topic, {}, "v"}.encode(), 0);
  }
  for (const char* filter : {"home/+/alarm", "+/+/alarm/#", "+/+", "+/7/+", "other/#"}) {
    std::size_t steps = 40;
    TopicSearch search(index, filter, "", true);
    while (search.next(steps)) {
    }
    EXPECT_EQ(search.rest(), std::nullopt) << filter;
  }
}

using KeyedMessages = std::map<QueuePosition, MessageRef>;
using KeyedValues = std::map<std::string, std::string>;

KeyedMessages random_keyed_log(std::mt19937_64& random) {
  KeyedMessages log;
  for (QueuePosition position = 0; position != 30; ++position) {
    const std::string key = std::to_string(random() % 5), value = std::to_string(position);
    KeyedRecord record{key, {random() % 3, random() % 2}};
    if (random() % 3 != 0) record.value = value;
    log[position] = record.encode();
  }
  return log;
}

KeyedValues naive_values(const KeyedMessages& log) {
  std::map<std::string_view, KeyedRecord> winners;
  for (const auto& [position, message] : log) {
    const KeyedRecord record = KeyedRecord::decode(*message).value_or(KeyedRecord{});
    if (record.version >= winners[record.key].version) winners[record.key] = record;
  }
  KeyedValues values;
  for (const auto& [key, record] : winners) {
    if (record.value) values.emplace(key, *record.value);
  }
  return values;
}

KeyedValues values_of(const KeyedIndex& index) {
  KeyedValues values;
  std::uint64_t bytes = 0;
  for (const auto& [key, entry] : index.entries()) {
    if (entry.is_tombstone) continue;
    values.emplace(key, entry.value());
    bytes += entry.size;
  }
  EXPECT_EQ(index.count(), values.size());
  EXPECT_EQ(index.bytes(), bytes);
  return values;
}

TEST(KeyedIndexProperty, TheOrderOfReadingDoesNotChangeTheWinners) {
  std::mt19937_64 random(test::seed_of_this_run());
  for (int round = 0; round != 100; ++round) {
    const KeyedMessages log = random_keyed_log(random);
    std::vector<std::pair<QueuePosition, MessageRef>> shuffled(log.begin(), log.end());
    std::shuffle(shuffled.begin(), shuffled.end(), random);
    KeyedIndex index;
    for (const auto& [position, message] : shuffled) index.apply(position, message, 0);
    ASSERT_EQ(values_of(index), naive_values(log));
    ASSERT_EQ(index.end(), log.size());
  }
}

// A node may read the log after any removal.
void remove_all_garbage(KeyedIndex& index, KeyedMessages& log) {
  const KeyedValues values = naive_values(log);
  for (std::vector<ReadyMessage> due; !(due = index.due_garbage(0, 2)).empty();) {
    for (const ReadyMessage& each : due) ASSERT_EQ(log.erase(each.position), 1U);
    index.forget_garbage(due.size());
    ASSERT_EQ(naive_values(log), values);
    ASSERT_EQ(values_of(index), values);
  }
  EXPECT_LE(log.size(), values.size() + 1);
}

TEST(KeyedIndexProperty, RemovingGarbageRevivesNoValue) {
  std::mt19937_64 random(test::seed_of_this_run());
  for (int round = 0; round != 100 && !HasFailure(); ++round) {
    KeyedMessages log = random_keyed_log(random);
    // The last message always stays, and so does the garbage behind it.
    log.emplace(log.size(), KeyedRecord{"last", {}, "x"}.encode());
    KeyedIndex index;
    if (round % 2 == 0) {
      for (const auto& [position, message] : log) index.apply(position, message, 0);
    } else {
      for (auto at = log.rbegin(); at != log.rend(); ++at) index.apply(at->first, at->second, 0);
      index.sort_garbage();
    }
    remove_all_garbage(index, log);
  }
}

}  // namespace
}  // namespace coney
