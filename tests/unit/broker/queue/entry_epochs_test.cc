#include "broker/queue/replicated/entry_epochs.h"

#include <gtest/gtest.h>

namespace coney {
namespace {

TEST(EntryEpochs, AnEntryKeepsItsEpochWhileLaterOnesAreWritten) {
  EntryEpochs epochs;
  epochs.note(5, LogEpoch{1}, 4);
  epochs.note(6, LogEpoch{1}, 4);
  epochs.note(7, LogEpoch{2}, 4);
  epochs.note(8, LogEpoch{3}, 5);
  EXPECT_EQ(epochs.of(6), LogEpoch{1});
  EXPECT_EQ(epochs.of(7), LogEpoch{2});
  EXPECT_EQ(epochs.of(8), LogEpoch{3});
}

TEST(EntryEpochs, AnEntryFromBeforeTheRestartIsOfTheFirstEpoch) {
  EntryEpochs epochs;
  epochs.note(5, LogEpoch{3}, 2);
  EXPECT_EQ(epochs.of(4), LogEpoch{});
}

TEST(EntryEpochs, AnEntryThatIsWrittenAgainHasTheLaterEpoch) {
  EntryEpochs epochs;
  epochs.note(5, LogEpoch{1}, 4);
  epochs.note(6, LogEpoch{1}, 4);
  epochs.note(7, LogEpoch{2}, 4);
  epochs.note(6, LogEpoch{3}, 4);
  EXPECT_EQ(epochs.of(5), LogEpoch{1});
  EXPECT_EQ(epochs.of(6), LogEpoch{3});
}

}  // namespace
}  // namespace coney
