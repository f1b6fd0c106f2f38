#include "persistence/history/audit_store.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/source_path.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

class AuditStoreTest : public testing::Test {
 protected:
  void add(AuditEntry entry, int times = 1) {
    std::vector<AuditEntry> entries;
    for (entry.origin = 7; times-- != 0; entries.push_back(entry))
      entry.time = entry.sequence = ++sequence_;
    ASSERT_TRUE(store_.add(entries));
  }
  std::string names(const AuditQuery& query) {
    std::string all;
    const auto found = store_.find(query);
    for (const AuditEntry& entry : found.value()) all += entry.name;
    return all;
  }

  TemporaryDirectory directory_{memory_directory()};
  const std::filesystem::path path_ = directory_ / "audit.sqlite";
  AuditStore store_{path_, ExpendableDatabase::kLeastSize};
  std::int64_t sequence_ = 0;
};

TEST_F(AuditStoreTest, FindsEntriesByEachField) {
  add({.actor = {"ann", "10.0.0.7"},
       .kind = "queue",
       .action = "deleted",
       .vhost = "/",
       .name = "a"});
  add({.kind = "binding", .vhost = "shop", .name = "b", .related = "a", .reason = "100% 'Sure'"});
  add({.category = AuditCategory::kTemporary, .kind = "queue", .vhost = "/", .name = "c"});
  EXPECT_EQ(names({}), "cba");
  EXPECT_EQ(names({.from = 2, .before = {3, 7, 3}}), "b");
  EXPECT_EQ(names({.kinds = R"(["queue"])"}), "ca");
  EXPECT_EQ(names({.kinds = "[]"}) + names({.vhosts = "[]"}), "");
  EXPECT_EQ(names({.vhosts = R"(["shop"])"}), "b");
  EXPECT_EQ(names({.name = "a"}), "ba");
  EXPECT_EQ(names({.user = "ann"}) + names({.action = "deleted"}), "aa");
  EXPECT_EQ(names({.text = "% 'sure"}), "b");
  EXPECT_EQ(names({.shows_routine = false}), "ba");
}

TEST_F(AuditStoreTest, AHiddenAddressCannotBeFoundBySearching) {
  add({.actor = {"ann", "10.0.0.7"}, .name = "a"});
  EXPECT_EQ(names({.text = "10.0"}), "a");
  EXPECT_EQ(names({.text = "10.0", .shows_clients = false}), "");
  EXPECT_EQ(store_.find({.shows_clients = false})->at(0).actor, Actor{"ann"});
}

TEST_F(AuditStoreTest, AFloodPushesOutOnlyItsOwnCategory) {
  add({.name = "kept"});
  for (const auto category : {AuditCategory::kTemporary, AuditCategory::kRefusals}) {
    add({.category = category, .name = "flood", .reason = std::string(900, 'x')}, 10'000);
  }
  EXPECT_EQ(names({.before = {100}}), "kept");
  EXPECT_LE(file_size(path_) + file_size(directory_ / "audit.sqlite-wal"),
            std::uintmax_t{ExpendableDatabase::kLeastSize});
}

TEST_F(AuditStoreTest, OldEntriesExpire) {
  for (const char* name : {"a", "b", "c"}) add({.name = name});
  ASSERT_TRUE(store_.expire(3));
  EXPECT_EQ(names({}), "c");
}

TEST_F(AuditStoreTest, AnotherStoreGetsEachEntryOnce) {
  add({.node = "n", .actor = {"u", "a", "c", "r"}, .name = "x", .details = "{}"}, 600);
  AuditStore other(directory_ / "other.sqlite", ExpendableDatabase::kLeastSize);
  for (int round = 0; round != 3; ++round) {
    const auto progress = decode_audit_progress(encode_audit(other.progress().value()));
    const auto entries =
        decode_audit_entries(encode_audit(store_.missing_from(progress.value()).value()));
    ASSERT_TRUE(other.add(entries.value()));
    ASSERT_TRUE(other.add(*entries));
  }
  EXPECT_EQ(other.find({.limit = 2000}).value(), store_.find({.limit = 2000}).value());
}

TEST_F(AuditStoreTest, ADamagedFileIsKeptAside) {
  std::ofstream(path_) << std::string(9000, 'x');
  EXPECT_FALSE(store_.progress());
  add({.name = "a"});
  EXPECT_EQ(names({}), "a");
  EXPECT_EQ(file_size(directory_ / "audit.sqlite.damaged"), 9000U);
}

TEST_F(AuditStoreTest, ReadsTheGoldenFile) {
  std::filesystem::copy(test::source_path("tests/unit/persistence/data/history_1/audit.sqlite"),
                        path_);
  EXPECT_EQ(names({.user = "guest", .action = "created"}), "orders");
}

TEST_F(AuditStoreTest, AFloodPushesOutOnlyTheEntriesOfItsUserInItsVhost) {
  add({.actor = {"ann"}, .vhost = "shop", .name = "a"});
  add({.actor = {"bob"}, .vhost = "/", .name = "b"});
  add({.actor = {"bob"}, .vhost = "shop", .name = "c", .reason = std::string(3000, 'x')}, 3000);
  EXPECT_EQ(names({.before = {100}}), "ba");
}

TEST_F(AuditStoreTest, ALimitCanApplyToEachShare) {
  add({.actor = {"ann"}, .name = "a"});
  add({.actor = {"bob"}, .name = "b"}, 5);
  EXPECT_EQ(names({.limit = 2, .limits_each_share = true}), "bba");
}

}  // namespace
}  // namespace coney
