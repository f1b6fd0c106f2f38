#include "broker/queue/interfaces/shard_cache.h"

#include <cassert>
#include <cstdlib>
#include <utility>

namespace coney {

CacheUser::~CacheUser() {
  if (is_linked()) cache_.untold_[static_cast<std::size_t>(kind_)] -= weight_;
}

void CacheUser::move_to_end() {
  unlink();
  cache_.used_.push_back(*this);
  state_ = State::kUnweighed;
  used_at_ = cache_.now_;
}

void CacheUser::offer_rest() {
  if (state_ != State::kEvicted || weight_ == 0) return;
  unlink();
  cache_.used_.push_front(*this);
  state_ = State::kWeighed;
}

void ShardCache::weigh(CacheUser& user) {
  const auto weight = static_cast<std::int64_t>(user.weigh());
  untold_[static_cast<std::size_t>(user.kind_)] += weight - std::exchange(user.weight_, weight);
  user.state_ = CacheUser::State::kWeighed;
}

// Small changes wait, so that the shards do not contend for the counters in each turn.
void ShardCache::tell_budget(std::int64_t least) {
  for (std::size_t kind = 0; kind != kCacheKinds; ++kind) {
    if (std::abs(untold_[kind]) < least) continue;
    budget_->add(static_cast<CacheKind>(kind), std::exchange(untold_[kind], 0));
    has_to_look_ = true;
  }
}

void ShardCache::tick() {
  if (!budget_) return;
  now_ = budget_->now();
  admitted_ = 0;
  tell_budget(0);
}

bool ShardCache::admits(std::uint64_t bytes) {
  if (budget_ && admitted_ + static_cast<std::int64_t>(bytes) > budget_->room()) return false;
  admitted_ += static_cast<std::int64_t>(bytes);
  return true;
}

// A shard with colder objects may sleep until its next tick, so the others wait only up to a
// margin.
bool ShardCache::has_next_victim() {
  budget_->tell_coldest(shard_, used_.empty() ? MemoryBudget::kNever : used_.front().used_at_);
  if (used_.empty() || budget_->room() >= 0) return false;
  return budget_->is_far_exceeded() || !budget_->has_colder_than(used_.front().used_at_);
}

void ShardCache::evict_next(const std::function<bool()>& may_write) {
  constexpr MemoryBudget::Time kUntilCold = 4;
  CacheUser& user = used_.front();
  if (const std::int64_t before = user.weight_; before != 0) {
    const bool is_cold = now_ - user.used_at_ >= kUntilCold;
    user.evict(is_cold || budget_->is_near_alarm() ? Eviction::kAll : Eviction::kBacklog);
    assert(user.state_ == CacheUser::State::kWeighed);
    weigh(user);
    tell_budget(1);
    if (user.weight_ < before) budget_->note_eviction();
    if (!may_write()) return;  // The object may not have finished.
  }
  user.unlink();
  evicted_.push_back(user);
  user.state_ = CacheUser::State::kEvicted;
}

void ShardCache::end_turn(const std::function<bool()>& may_write) {
  constexpr std::int64_t kNoticeable = 64 << 10;
  constexpr int kMostPerTurn = 2000;
  for (auto user = used_.rbegin();
       user != used_.rend() && user->state_ == CacheUser::State::kUnweighed; ++user)
    weigh(*user);
  if (!budget_) return;
  tell_budget(kNoticeable);
  if (!has_to_look_) return;
  for (int n = 0; n != kMostPerTurn && has_next_victim() && may_write(); ++n) evict_next(may_write);
  has_to_look_ = has_next_victim();
}

}  // namespace coney
