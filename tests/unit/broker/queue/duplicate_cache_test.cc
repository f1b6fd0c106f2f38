#include "broker/queue/core/duplicate_cache.h"

#include <gtest/gtest.h>

#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

bool cache_knows(DuplicateCache& cache, const char* value, std::uint64_t now) {
  MessageDraft draft;
  draft.headers.set("id", amqp::Value::text(value));
  return cache.is_duplicate(*draft.finish(), 0, now);
}

TEST(DuplicateCache, ADuplicateDoesNotProlongTheTime) {
  DuplicateCache cache({"id", 10, 100});
  EXPECT_FALSE(cache_knows(cache, "a", 0));
  EXPECT_TRUE(cache_knows(cache, "a", 99));
  EXPECT_FALSE(cache_knows(cache, "a", 101));
}

TEST(DuplicateCache, AValueThatHasExpiredAndComesAgainIsAsNew) {
  DuplicateCache cache({"id", 2, 100});
  cache_knows(cache, "a", 0);
  cache_knows(cache, "a", 200);
  cache_knows(cache, "b", 201);
  EXPECT_TRUE(cache_knows(cache, "a", 202));
  cache_knows(cache, "c", 203);
  EXPECT_FALSE(cache_knows(cache, "a", 204));
}

}  // namespace
}  // namespace coney
