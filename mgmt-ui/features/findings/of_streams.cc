#include "mgmt-ui/features/findings/of_streams.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace coney::management::findings {
namespace {

// A consumer is threatened when it has used kMostUsed of a limit, or kHalfUsed with kSoon left.
constexpr double kMostUsed = 0.8, kHalfUsed = 0.5, kSoon = 600'000;
// A loss is critical for so long before and after it, and is no news any more after kBygone.
constexpr double kUrgent = 3'600'000, kBygone = 86'400'000;
constexpr double kRecently = 60'000;  // The period of WatchedStream::publish_rate.
constexpr double kPause = 15'000;     // A subscription may be silent for so long between batches.
constexpr double kReportDelay = 2000;
constexpr double kSlowestTrim = 60'000;  // A stream applies max-age at least this often.
constexpr std::size_t kMostDated = 6, kMostListed = 5;

struct RetentionCase {
  ReadingPlace place;
  double rank = 0;  // The lowest is the worst.
  bool is_critical = false;
  bool is_by_age = false;
  std::string text{};  // Sentences that follow the one about the consumer's state.
};

std::string title_of(const Finding& finding, std::string_view subject) {
  return fmt::format("{} {} messages of {} ({})", subject,
                     finding.kind == "retention_loss" ? "has lost" : "is about to lose",
                     finding.name, finding.vhost);
}

class RetentionCheck {
 public:
  explicit RetentionCheck(const WatchedStream& stream) : stream_(stream) {}

  void add_findings(Findings& found) const {
    std::vector<RetentionCase> losses, threats;
    for (const ReadingPlace& place : places_in(stream_)) {
      if (auto loss = loss_at(place)) {
        losses.push_back(std::move(*loss));
      } else if (auto threat = threat_at(place)) {
        threats.push_back(std::move(*threat));
      }
    }
    if (!losses.empty()) found.push_back(loss_finding(std::move(losses)));
    if (!threats.empty()) found.push_back(threat_finding(std::move(threats)));
  }

  bool may_be_threatened(const ReadingPlace& place) const {
    if (place.next < stream_.first || place.next >= stream_.end) return false;
    if (!place.subscription) return true;
    const Progress& progress = place.subscription->progress;
    return !progress.keeps_up && progress.watched_for >= Progress::kSettling;
  }

 private:
  std::optional<double> arrival_of(std::uint64_t offset) const {
    const auto known = stream_.arrivals.find(offset);
    return known == stream_.arrivals.end() ? std::nullopt : std::optional(known->second);
  }
  double lag_at(const ReadingPlace& place) const {
    return static_cast<double>(stream_.lag_of(place.next));
  }

  // ---- losses ----

  std::optional<RetentionCase> loss_at(const ReadingPlace& place) const {
    const Progress* progress = place.subscription ? &place.subscription->progress : nullptr;
    const auto lost = static_cast<double>(
        progress ? progress->lost : stream_.first - std::min(place.next, stream_.first));
    if (lost == 0) return std::nullopt;
    const double ago = progress ? progress->lost_ago : overtaken_ago(place.next);
    if (ago >= kBygone) return std::nullopt;
    std::string text = "Retention has deleted " + plural(lost, "message") + " that it had not read";
    if (ago >= kUrgent)
      text += (progress ? ", the last " : ", the first about ") + duration(ago) + " ago";
    return RetentionCase{place, ago, ago < kUrgent, is_cut_by_age(), text + "."};
  }

  // The deleted messages have taken their times with them, so they are taken to have arrived at the
  // pace of the remaining ones. What this node has seen itself corrects the estimate.
  double overtaken_ago(std::uint64_t next) const {
    double ago = kBygone;
    if (first_at_ && last_at_) {
      const double due = stream_.max_age ? *first_at_ + stream_.max_age->value : 0;
      const double last_cut = std::min(stream_.now, std::max(*last_at_, due));
      ago = stream_.now - last_cut +
            static_cast<double>(stream_.first - next) * (*last_at_ - *first_at_) / held_;
    }
    for (const FormerFirstOffset& former : stream_.former_firsts) {
      if (former.offset > next) return std::max(ago, former.ago);
      ago = std::min(ago, former.ago);
    }
    return ago;
  }

  bool is_cut_by_age() const {
    if (!stream_.max_age || !stream_.max_bytes) return stream_.max_age.has_value();
    const double age = first_at_ ? stream_.now - *first_at_ : 0;
    return age * stream_.max_bytes->value >= stream_.bytes * stream_.max_age->value;
  }

  // ---- threats ----

  std::optional<RetentionCase> threat_at(const ReadingPlace& place) const {
    if (!may_be_threatened(place) || !last_at_) return std::nullopt;
    auto by_age = threat_of_age(place), by_size = threat_of_size(place);
    return by_age && (!by_size || by_age->rank <= by_size->rank) ? by_age : by_size;
  }

  static bool is_close(double used, std::optional<double> left) {
    return used >= kMostUsed || (used >= kHalfUsed && left && *left <= kSoon);
  }

  static RetentionCase threat(const ReadingPlace& place, bool is_by_age, std::optional<double> left,
                              std::string text) {
    return {place, left.value_or(std::numeric_limits<double>::max()), left && *left <= kUrgent,
            is_by_age, std::move(text)};
  }

  std::optional<RetentionCase> threat_of_age(const ReadingPlace& place) const {
    const std::optional<double> arrived = arrival_of(place.next);
    if (!stream_.max_age || !arrived || stream_.segments == 0) return std::nullopt;
    const double limit = stream_.max_age->value, age = stream_.now - *arrived;
    // What a silent stream holds beyond max-age is its last segment, which stays.
    const double slack = std::min(limit / 10, kSlowestTrim) + kReportDelay;
    if (stream_.now - *last_at_ > limit + slack || age - limit >= kBygone) return std::nullopt;
    const std::optional<double> left = time_until_too_old(place, *arrived, limit - age);
    if (!left || !is_close(age / limit, left)) return std::nullopt;
    const std::string state = fmt::format("Its oldest unread message is {} old, and max-age is {}.",
                                          duration(age), duration(limit));
    if (age > limit + slack) {
      return threat(place, true, std::nullopt,
                    state + " The message will be deleted when its whole segment is that old.");
    }
    return threat(place, true, left, state + " Retention can overtake it " + in_time(*left) + ".");
  }

  // `left` is the time that the consumer has if it stands still. Returns nullopt if it will escape.
  std::optional<double> time_until_too_old(const ReadingPlace& place, double arrived,
                                           double left) const {
    constexpr double kEvenPace = 0.95;
    if (!place.subscription) return left;
    const Progress& progress = place.subscription->progress;
    const double gain = progress.read_rate - progress.publish_rate;
    const bool is_catching_up = gain > 0 && progress.idle_for < kPause;
    if (is_catching_up && (left <= 0 || progress.watched_for < kRecently)) return std::nullopt;
    // The seconds of the stream's history that the consumer reads in a second.
    const double pace =
        progress.read_rate * std::max(*last_at_ - arrived, 0.0) / 1000 / lag_at(place);
    if (pace >= kEvenPace) return std::nullopt;
    const double stretched = left / (1 - pace);
    if (gain > 0 && lag_at(place) / gain * 1000 < stretched) return std::nullopt;
    return stretched;
  }

  std::optional<RetentionCase> threat_of_size(const ReadingPlace& place) const {
    if (!stream_.max_bytes || stream_.now - *last_at_ >= kBygone) return std::nullopt;
    const std::optional<double> growth = growth_of_lag(place);
    if (!growth) return std::nullopt;
    const double limit = std::max(stream_.max_bytes->value, 1.0);
    const double each = stream_.bytes / held_, unread = lag_at(place) * each;
    std::optional<double> left;
    if (*growth * each > 0) left = (limit - unread) / (*growth * each) * 1000;
    if (!is_close(unread / limit, left)) return std::nullopt;
    return threat(
        place, false, left,
        fmt::format("Its unread messages take about {}, and max-length-bytes is {}. {}",
                    bytes(unread), bytes(stream_.max_bytes->value),
                    left ? "At the recent rate, retention overtakes it " + in_time(*left) + "."
                         : "Further messages will displace them."));
  }

  // In messages a second. Returns nullopt for a subscription that holds its ground.
  std::optional<double> growth_of_lag(const ReadingPlace& place) const {
    if (!place.subscription) {
      const double span = stream_.now - first_at_.value_or(0);
      return span > 0 && span < kRecently ? held_ * 1000 / span : stream_.publish_rate;
    }
    const Progress& progress = place.subscription->progress;
    const double growth = progress.publish_rate - progress.read_rate;
    if (growth > 0 && growth * progress.period > progress.publish_rate * kReportDelay)
      return growth;
    return progress.idle_for >= kRecently ? std::optional(0.0) : std::nullopt;
  }

  // ---- words ----

  static std::string in_time(double left) {
    return left < kReportDelay ? "at any moment" : "in about " + duration(left);
  }

  static std::string subject_of(const ReadingPlace& place) {
    if (place.stored) return "The consumer " + place.stored->name;
    const WatchedSubscription& subscription = *place.subscription;
    return subscription.name.empty() ? subscription.label : "The consumer " + subscription.name;
  }

  static std::string state_of(const ReadingPlace& place) {
    if (place.stored) return "is not running";
    const Progress& progress = place.subscription->progress;
    if (progress.keeps_up) return "has caught up";
    if (progress.idle_for >= kPause) return "has read nothing for " + duration(progress.idle_for);
    return fmt::format("reads {} while {} arrive", rate(progress.read_rate),
                       rate(progress.publish_rate));
  }

  std::string told(const RetentionCase& one) const {
    const bool is_current = one.place.subscription && one.place.subscription->progress.keeps_up;
    const std::string lag =
        is_current ? "" : ", and is " + plural(lag_at(one.place), "message") + " behind";
    return fmt::format("{} {}{}. {}", subject_of(one.place), state_of(one.place), lag, one.text);
  }

  std::string about_limit(bool is_by_age) const {
    const std::string key = is_by_age ? "max-age" : "max-length-bytes";
    const std::optional<RetentionLimit>& limit = is_by_age ? stream_.max_age : stream_.max_bytes;
    return limit && limit->is_argument
               ? "No policy can raise " + key + " here, because it is an argument of the stream."
               : "To give consumers more time, raise " + key + " in the stream's policy.";
  }

  // Sorts the cases.
  Finding finding_of(std::vector<RetentionCase>& cases) const {
    std::ranges::stable_sort(cases, {}, &RetentionCase::rank);
    Finding finding{.vhost = stream_.vhost,
                    .name = stream_.name,
                    .reason = told(cases.front()),
                    .page = {"streams", stream_.vhost, stream_.name},
                    .tab = "consumers"};
    const std::size_t told_of = std::min(cases.size(), 1 + kMostListed);
    for (std::size_t n = 1; n != told_of; ++n) finding.details.push_back(told(cases[n]));
    if (const auto rest = static_cast<double>(cases.size() - told_of); rest != 0)
      finding.details.push_back(amount_is(rest, "more consumer") + " affected.");
    return finding;
  }

  Finding loss_finding(std::vector<RetentionCase> cases) const {
    Finding finding = finding_of(cases);
    const RetentionCase& worst = cases.front();
    finding.kind = "retention_loss";
    finding.weight = worst.is_critical ? 650 : 320;
    finding.title = title_of(finding, subject_of(worst.place));
    finding.shared_title = "Consumers of {} streams have lost messages";
    finding.fix = joined(
        {worst.place.stored ? "Start the consumer, which goes on with the oldest message. If it is "
                              "no longer needed, forget its offset on the stream's page."
                            : std::string(kSpeedUp),
         about_limit(worst.is_by_age)});
    return finding;
  }

  Finding threat_finding(std::vector<RetentionCase> cases) const {
    Finding finding = finding_of(cases);
    const RetentionCase& worst = cases.front();
    finding.kind = "retention_near";
    finding.weight = worst.is_critical ? 620 : 390;
    finding.title = title_of(finding, subject_of(worst.place));
    finding.shared_title = "Consumers of {} streams are about to lose messages";
    finding.fix = joined({worst.place.stored ? "Start the consumer. If it is no longer needed, "
                                               "forget its offset on the stream's page."
                                             : std::string(kSpeedUp),
                          about_limit(worst.is_by_age)});
    return finding;
  }

  static constexpr std::string_view kSpeedUp =
      "Check whether the consumer is stuck or grants too little credit. If it is too slow, spread "
      "the work over the partitions of a super stream.";

  const WatchedStream& stream_;
  const double held_ = std::max(static_cast<double>(stream_.lag_of(0)), 1.0);
  const std::optional<double> first_at_ = arrival_of(stream_.first);
  const std::optional<double> last_at_ = arrival_of(stream_.end - 1);
};

bool is_half_aged(const WatchedStream& stream) {
  if (!stream.max_age || stream.segments == 0) return false;
  const auto oldest = stream.arrivals.find(stream.first);
  return oldest == stream.arrivals.end() ||
         stream.now - oldest->second >= kHalfUsed * stream.max_age->value;
}

}  // namespace

bool is_near_retention(const WatchedStream& stream) {
  if (!stream.max_age && !stream.max_bytes) return false;
  return stream.first != 0 || is_half_aged(stream) ||
         (stream.max_bytes && stream.bytes >= kHalfUsed * stream.max_bytes->value);
}

std::vector<std::uint64_t> offsets_to_date(const WatchedStream& stream) {
  if (!is_near_retention(stream) || stream.first >= stream.end) return {};
  const RetentionCheck check(stream);
  std::vector<std::uint64_t> offsets;
  bool has_cases = false;
  for (const ReadingPlace& place : places_in(stream)) {
    const bool is_behind = check.may_be_threatened(place);
    has_cases = has_cases || is_behind || place.next < stream.first ||
                (place.subscription && place.subscription->progress.lost != 0);
    const bool is_new = offsets.empty() || offsets.back() != place.next;
    if (is_behind && is_new && offsets.size() < kMostDated && is_half_aged(stream))
      offsets.push_back(place.next);
  }
  if (!has_cases) return {};
  if (offsets.empty() || offsets.front() != stream.first)
    offsets.insert(offsets.begin(), stream.first);
  if (offsets.back() != stream.end - 1) offsets.push_back(stream.end - 1);
  return offsets;
}

void check_retention(const WatchedStream& stream, Findings& found) {
  if (is_near_retention(stream)) RetentionCheck(stream).add_findings(found);
}

Finding without_consumer_names(Finding finding) {
  finding.title = title_of(finding, "A consumer");
  finding.reason = "To see the details, you need the permission to read the stream.";
  finding.details.clear();
  return finding;
}

}  // namespace coney::management::findings
