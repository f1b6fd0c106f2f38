#include "broker/access/login/permits.h"

#include <algorithm>
#include <atomic>
#include <cassert>

namespace coney {
namespace {

constexpr std::size_t kAskedAtOnce = 8;
constexpr std::size_t kMostGrants = 4096;

// Each thread writes the verdict of its own question, and the last one wakes the client.
struct Round {
  explicit Round(Permits::Questions asked)
      : questions(std::move(asked)), verdicts(questions.size()), left(questions.size()) {}

  const Permits::Questions questions;
  std::vector<Verdict> verdicts;
  std::atomic<std::size_t> left;
};

}  // namespace

const Verdict* Permits::find(const Question& question) const {
  thread_local std::string key;
  key.clear();
  question.append_key(key);
  const auto found = answers_.find(key);
  return found == answers_.end() ? nullptr : &found->second;
}

void Permits::ask(Logins& logins, const Principal& principal, Questions questions,
                  const Suspend& suspend, std::function<void()> then) {
  assert(!questions.empty());
  const auto count = static_cast<std::ptrdiff_t>(std::min(kAskedAtOnce, questions.size()));
  const auto round = std::make_shared<Round>(Questions(questions.end() - count, questions.end()));
  questions.erase(questions.end() - count, questions.end());
  const Wake wake = suspend([this, &logins, principal, round, rest = std::move(questions), suspend,
                             then = std::move(then)]() mutable {
    const Round& done = *round;
    for (std::size_t n = 0; n != done.questions.size(); ++n)
      answers_[done.questions[n]] = done.verdicts[n];
    // After a failure, each further round could take the backend's whole time limit.
    const auto failure = std::ranges::find_if(done.verdicts, &Verdict::has_failed);
    if (failure == done.verdicts.end() && !rest.empty())
      return ask(logins, principal, std::move(rest), suspend, std::move(then));
    for (const std::string& unasked : rest) answers_[unasked] = *failure;
    then();
  });
  for (std::size_t n = 0; n != round->questions.size(); ++n) {
    logins.ask(principal, round->questions[n], [round, n, wake](Verdict verdict) {
      round->verdicts[n] = std::move(verdict);
      if (--round->left == 0) wake();
    });
  }
}

void Permits::trim() {
  std::erase_if(answers_, [](const auto& each) { return !each.second.is_allowed(); });
  if (answers_.size() > kMostGrants) answers_.clear();
}

bool Permits::has_failure() const {
  return std::ranges::any_of(answers_, [](const auto& each) { return each.second.has_failed(); });
}

}  // namespace coney
