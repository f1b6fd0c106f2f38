#pragma once
// Another node of a cluster, as a topology meets it: again and again it was quicker, and it applies
// what is committed, as bytes. In the end it must have the same.

#include <gtest/gtest.h>

#include <random>

#include "broker/topology/catalog_definitions.h"
#include "broker/topology/change_log.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/stored_changes.h"
#include "broker/topology/topology_state.h"

namespace coney {

class OtherNode : public ChangeLog {
 public:
  OtherNode(std::uint64_t seed, const Catalog& same) : random_(seed) {
    EXPECT_EQ(import_definitions(state_, definitions_of(same)), std::nullopt);
    (void)state_.take_changes();
  }

  Outcome commit(const Changes& changes, const Terms&) override {
    if (changes.empty()) return Outcome::kCommitted;
    proposal_ = encode_changes(changes);
    return poll();
  }
  std::optional<Time> next_call() const override {
    return is_pending_ ? std::optional(Clock::now()) : std::nullopt;
  }
  Outcome poll() override {
    is_pending_ = random_() % 2 == 0;
    if (is_pending_) return Outcome::kPending;
    if (random_() % 2 == 0) return Outcome::kStale;
    auto entry = decode_changes(proposal_);
    EXPECT_TRUE(entry);
    for (Change& change : *entry) {
      if (auto* put = std::get_if<QueuePut>(&change)) put->id = {};  // it is of the first node
      state_.apply(std::move(change));
    }
    EXPECT_EQ(state_.commit(), std::nullopt);
    (void)state_.take_changes();
    (void)state_.take_retired();
    return Outcome::kCommitted;
  }
  std::optional<News> next() override {
    return random_() % 2 == 0 ? std::optional<News>(std::in_place) : std::nullopt;
  }

  void expect_same(const Catalog& catalog) const {
    EXPECT_EQ(definitions_of(state_.catalog()), definitions_of(catalog));
  }

 private:
  std::mt19937_64 random_;
  std::string proposal_;
  bool is_pending_ = false;
  TopologyState state_{nullptr, 3};
};

}  // namespace coney
