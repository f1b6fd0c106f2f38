#include "broker/queue/dispatch/delivery_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "broker/queue/core/message_label.h"
#include "broker/queue/core/sparse_window.h"
#include "tests/support/seed.h"

namespace coney {
namespace {

// Looks at all messages for each answer.
class NaiveOrder {
 public:
  struct Job {
    QueuePosition position = 0;
    std::string key;
    std::uint64_t due = 0;
    bool is_out = false;
  };

  explicit NaiveOrder(std::int64_t limit) : limit_(limit) {}

  // A group that has opened, or whose priority has changed, gets the last turn.
  void changed(const std::string& key) {
    const std::optional<QueuePosition> first = first_of(key);
    std::erase_if(turns_, [&](const Turn& turn) {
      return turn.key == key && (!first || level_of(*first) != turn.level);
    });
    if (first && std::ranges::count(turns_, key, &Turn::key) == 0)
      turns_.push_back({key, level_of(*first)});
  }
  std::optional<QueuePosition> take() {
    const auto turn = std::ranges::max_element(turns_, {}, &Turn::level);
    if (turn == turns_.end()) return std::nullopt;
    Job& job = *find(first_of(turn->key).value());
    turns_.erase(turn);
    job.is_out = true;
    changed(job.key);
    return job.position;
  }
  void advance(std::uint64_t now) {
    std::set<QueuePosition> due;
    for (const Job& job : jobs) {
      if (job.due == now) due.insert(job.position);
    }
    for (const QueuePosition position : due) {
      const auto job = find(position);
      job->due = 0;
      if (limit_ < 0 && !job->key.empty()) std::rotate(job, job + 1, jobs.end());
      changed(find(position)->key);
    }
  }
  std::vector<Job>::iterator find(QueuePosition position) {
    return std::ranges::find(jobs, position, &Job::position);
  }

  std::vector<Job> jobs;

 private:
  struct Turn {
    std::string key;
    QueueLevel level = 0;
  };

  std::optional<QueuePosition> first_of(const std::string& key) const {
    const bool is_limited = limit_ > 0 && !key.empty();
    const Job* first = nullptr;
    std::int64_t out = 0;
    for (const Job& job : jobs) {
      if (job.key != key || (job.due != 0 && !is_limited)) continue;
      out += job.is_out ? 1 : 0;
      if (!job.is_out && (!first || level_of(job.position) > level_of(first->position)))
        first = &job;
    }
    if (!first || first->due != 0 || (is_limited && out >= limit_)) return std::nullopt;
    return first->position;
  }

  const std::int64_t limit_;
  std::vector<Turn> turns_;
};

void compare_with_naive_order(std::int64_t limit, std::mt19937_64& random) {
  NaiveOrder naive(limit);
  DeliveryOrder order(
      limit, [&naive](QueuePosition position) { return naive.find(position) != naive.jobs.end(); });
  for (std::uint64_t step = 0, now = 1; step != 1500; ++step) {
    const std::uint64_t what = random() % 10;
    if (what < 4) {
      const NaiveOrder::Job job{at_level(random() % 4 == 0 ? random() % 3 : 1, step * 7),
                                std::string(random() % 6, 'k'),
                                random() % 5 == 0 ? now + 1 + random() % 5 : 0};
      naive.jobs.push_back(job);
      naive.changed(job.key);
      order.add(job.position, {job.key, job.due});
    } else if (what < 6) {
      const std::optional<QueuePosition> next = order.next();
      ASSERT_EQ(next, naive.take()) << "step " << step << " with the limit " << limit;
      if (next) order.take(*next, now);
    } else if (what == 6) {
      naive.advance(++now);
      order.advance(
          now, [&](QueuePosition position) { order.add(position, {naive.find(position)->key}); });
    } else if (!naive.jobs.empty()) {
      const auto out = std::ranges::find_if(naive.jobs, &NaiveOrder::Job::is_out);
      const NaiveOrder::Job job =
          what == 7 && out != naive.jobs.end() ? *out : naive.jobs[random() % naive.jobs.size()];
      naive.jobs.erase(naive.find(job.position));
      naive.changed(job.key);
      if (!order.release(job.position)) order.remove(job.position, job.key);
    }
  }
  order.remove_all_queued();
  for (const NaiveOrder::Job& job : naive.jobs) order.release(job.position);
  EXPECT_EQ(order.memory(), 0U);
}

TEST(DeliveryOrder, ChoosesAsANaiveModelDoes) {
  std::mt19937_64 random(test::seed_of_this_run());
  for (const std::int64_t limit : {1, 1, 3, -1}) compare_with_naive_order(limit, random);
}

TEST(Timetable, GivesTheRemainingMessagesByTimeAndNoneEarly) {
  std::mt19937_64 random(test::seed_of_this_run());
  Timetable timetable;
  std::set<std::pair<std::uint64_t, QueuePosition>> naive;
  for (QueuePosition at = 0; at != 10'000; ++at)
    timetable.add(at, naive.emplace(1 + (random() >> (16 + at % 40)), at).first->first);
  std::erase_if(
      naive, [&](const auto& each) { return random() % 4 != 0 && timetable.remove(each.second); });
  const auto soon =
      static_cast<std::uint64_t>(std::distance(naive.begin(), naive.lower_bound({70'001, 0})));
  EXPECT_EQ(timetable.count_by(std::array{std::uint64_t{70'000}}),
            (std::vector{soon, naive.size() - soon}));
  for (const auto& [time, position] : naive) {
    ASSERT_EQ(timetable.take_due(time - 1), std::nullopt);
    ASSERT_EQ(timetable.take_due(time), position);
  }
  EXPECT_EQ(timetable.next_time(), std::nullopt);
}

TEST(PositionBits, AgreesWithAWindowWhoseOldElementsAreStragglers) {
  struct Mark {
    bool is_set = false;
    bool present() const { return is_set; }
  };
  std::mt19937_64 random(test::seed_of_this_run());
  SparseWindow<Mark, 4> window;
  PositionBits set;
  for (int step = 0; step != 4000; ++step) {
    set.insert(window.push_back({true}));
    if (step % 200 == 0) window.skip_to(window.end() + 20'000);
    if (step % 50 == 0) window.limit_span(window.size());
    const QueuePosition at = random() % window.end(), next = set.next(at);
    ASSERT_EQ(window.next(at), std::min(next, window.end()));
    ASSERT_EQ(window.previous(at), set.previous(at));
    if (set.erase(next)) window.erase(next);
    if (step % 3 == 0 && set.insert(at)) window.insert(at, {true});
  }
  set.for_each_run([&](PositionRange run) {
    EXPECT_EQ(window.erase_while(run.first, window.end(), [](Mark) { return true; }), run.last + 1);
  });
  EXPECT_TRUE(window.empty());
}

TEST(DeliveryTime, IsReadWithAnOffsetOrAsMilliseconds) {
  for (const char* text :
       {"1893456000000", "2030-01-01T00:00:00Z", "2030-01-01 02:00:00+02:00",
        "20291231T183000-0530", "2030-01-01T01:00+01", "2029-12-31T23:59:59.999001+00:00"})
    EXPECT_EQ(parse_delivery_time(text), 1'893'456'000'000U) << text;
  for (const char* text : {"", "soon", "-5", "2030-01-01", "2030-01-01T00:00:00",
                           "2030-02-30T00:00Z", "2030-01-01T00:00Z!", "1960-01-01T00:00Z"})
    EXPECT_EQ(parse_delivery_time(text), 0U) << text;
}

TEST(DeliveryRate, IsAPositiveNumberAndAUnit) {
  EXPECT_EQ(parse_delivery_rate(amqp::Value::text("20/s")), 50'000'000U);
  EXPECT_EQ(parse_delivery_rate(amqp::Value::text("0.5/m")), 120'000'000'000U);
  for (const char* text : {"", "20", "/s", "0/s", "-1/s", "inf/s", "nan/s", "1/d", "1/s ", "1e9/s"})
    EXPECT_EQ(parse_delivery_rate(amqp::Value::text(text)), std::nullopt) << text;
}

}  // namespace
}  // namespace coney
