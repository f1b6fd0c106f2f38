// history-fill FILE QUEUES: writes a month of hourly samples through the real store. Of the queues
// "q0", "q1" and so on, each fifth changes in every sample, and the others have an idle consumer.
#include <fmt/format.h>

#include <ctime>
#include <random>

#include "broker/config/config.h"
#include "mgmt-ui/features/history/series.h"
#include "persistence/history/history_store.h"

int main(int count, char** words) {
  using namespace coney::history;
  using coney::management::SeriesKind;
  if (count != 3) return fmt::print(stderr, "usage: history-fill FILE QUEUES\n"), 2;
  HistoryStore store(words[1], coney::ManagementConfig().history_size);
  Frame frame;
  for (int n = std::stoi(words[2]), queue = 0; queue < n; ++queue) {
    frame.samples.emplace_back(series_id(SeriesKind::kQueue, "/", fmt::format("q{}", queue)),
                               Values{0, 0, 1});
  }
  std::minstd_rand random;
  const Time end = std::time(nullptr) / kHour * kHour;
  for (Time time = end - kMonth; time != end; time += kHour) {
    frame.period = {time, time + kHour};
    for (std::size_t n = 0; n < frame.samples.size(); n += 5) {
      const std::uint64_t rate = random() % 100'000;
      frame.samples[n].second = {random() % 5000, 10, 2, 1 + random() % 60, rate, rate, rate};
    }
    if (const auto added = store.add(frame); !added)
      return fmt::print(stderr, "{}\n", added.error().message), 1;
  }
  return store.flush() ? 0 : 1;
}
