// Searching a vhost, and the exact view of a message. The queues are lists in memory here.
#define ZLIB_CONST
#include <zlib.h>

#include "mgmt-ui/features/messages/browse/exact_headers.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/browse/unpacked_body.h"
#include "mgmt-ui/features/messages/search/search_pace.h"
#include "tests/unit/mgmt-ui/api/api_fixture.h"

namespace coney::management::search_test {
namespace {

namespace json = boost::json;
using amqp::Value;
using namespace std::chrono_literals;

constexpr int kGzip = 31, kZlib = 15, kRaw = -15;

std::string packed(std::string_view text, int format = kGzip) {
  z_stream stream{};
  deflateInit2(&stream, 1, Z_DEFLATED, format, 8, Z_DEFAULT_STRATEGY);
  std::string bytes(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_out = static_cast<uInt>(bytes.size());
  deflate(&stream, Z_FINISH);
  deflateEnd(&stream);
  return bytes.substr(0, stream.total_out);
}

MessageRef made(std::string_view body, const amqp::Table& table = {},
                amqp::PropertyList list = {}) {
  std::string headers, header;
  amqp::encode_table(headers, table);
  list.headers = std::string_view(headers).substr(4);
  amqp::encode_content_header(header, body.size(), list);
  MessageBuilder builder("", "key", header, body.size(), false);
  builder.append(body);
  return builder.finish();
}

json::value unpacked(const MessageRef& message, std::optional<std::size_t> most = {}) {
  return message_to_json(*message, false, most)["unpacked"];
}

class SearchTest : public ApiTest {
 protected:
  SearchTest() { parts_.add<SearchPace>(); }

  void fill(const std::string& name, std::vector<MessageRef> messages) {
    put("/api/queues/%2F/" + name, "{}");
    queues_[name] = std::move(messages);
  }
  // Follows the cursors to the end, and returns the queue and position of each match.
  std::string found(const std::string& query, std::string from = "") {
    const std::string path = "/api/coney/search/%2F?" + query + "&from=";
    for (std::string places;;) {
      const json::value page = body_of(path + from);
      for (const json::value& row : page.at("messages").as_array())
        places +=
            std::string(row.at("queue").as_string()) + json::serialize(row.at("position")) + " ";
      for (const json::value& gap : page.at("gaps").as_array())
        gaps_[gap.at("queue").as_string()] = gap.at("reason");
      refused_ += page.at("queues_refused").as_int64();
      if (page.at("next").is_null()) return places;
      from = page.at("next").as_string().c_str();
    }
  }

  std::map<std::string, std::vector<MessageRef>> queues_;
  std::map<std::string, BrowseSlice> failures_;
  json::object gaps_;
  std::int64_t refused_ = 0;
  int slices_ = 0, pauses_ = 0;
  Components parts_;

 private:
  const Components* components() const override { return &parts_; }
  void run_after(std::chrono::milliseconds, const std::function<void()>& then) override {
    ++pauses_;
    then();
  }
  void browse(QueueId id, BrowseCall call, ThenSlice then) override {
    ++slices_;
    const auto has_id = [id](const QueueEntry& each) { return each.queue->id == id; };
    const std::string& name = std::ranges::find_if(directory_.queues(), has_id)->record()->name;
    if (failures_.contains(name)) return then(failures_[name]);
    ASSERT_TRUE(call.backward);
    BrowseSlice slice;
    QueuePosition at = call.from ? call.from->position : queues_[name].size();
    for (; at != 0 && slice.messages.size() < 2; --at)
      slice.messages.push_back({.place = {0, at - 1}, .message = queues_[name][at - 1]});
    if (at != 0) slice.next = MessagePlace{0, at};
    then(std::move(slice));
  }
};

TEST_F(SearchTest, FindsByIdsHeadersAndText) {
  const Value nested = Value::table({{"id", Value::int64(1541815603606036481)}});
  fill("a", {made("", {}, {.message_id = "o-7"}), made("", {}, {.correlation_id = "o-7"})});
  fill("b", {made("o-77"), made(packed("order o-7")), made("", {{"order", nested}}),
             made("", {{"price", Value{'D', amqp::Decimal{2, 110}}}, {"price", Value::int32(2)}})});
  EXPECT_EQ(found("message_id=o-7"), "a0 ");
  EXPECT_EQ(found("message_id=o-"), "");
  EXPECT_EQ(found("correlation_id=o-7"), "a1 ");
  EXPECT_EQ(found("text=o-7"), "a1 a0 b1 b0 ");
  EXPECT_EQ(found("text=o-7$&use_regex=true&queues=b"), "b1 ");
  EXPECT_EQ(found("text=1541815603606036481"), "b2 ");
  EXPECT_EQ(found("text=1541815603606036480"), "");
  EXPECT_EQ(found("header=price=1.10&header=price=2"), "b3 ");
  EXPECT_TRUE(gaps_.empty());
  EXPECT_EQ(pauses_, slices_);
}

TEST_F(SearchTest, PagesOfAnySizeShowEachMatchOnce) {
  fill("a", {made("x"), made("x"), made("-"), made("x")});
  for (int n = 0; n < 110; ++n) fill("empty" + std::to_string(n), {});
  fill("z", {made("x")});
  for (const char* query : {"text=x&limit=1", "text=x&limit=2", "text=x"})
    EXPECT_EQ(found(query), "a3 a1 a0 z0 ");
}

TEST_F(SearchTest, ACursorOutlivesGrowthAndDeletionOfItsQueue) {
  for (const char* name : {"a", "b"}) fill(name, {made("x"), made("x")});
  const std::string next(body_of("/api/coney/search/%2F?text=x&limit=1").at("next").as_string());
  queues_["a"].push_back(made("x"));
  EXPECT_EQ(found("text=x", next), "a0 b1 b0 ");
  remove("/api/queues/%2F/a");
  EXPECT_EQ(found("text=x", next), "b1 b0 ");
}

TEST_F(SearchTest, ACursorGrantsNoPermission) {
  for (const char* name : {"a", "b"}) fill(name, {made("x"), made("x")});
  const std::string next(body_of("/api/coney/search/%2F?text=x&limit=1").at("next").as_string());
  add_user("ann", {"management"});
  put("/api/permissions/%2F/ann", R"({"configure":"","write":"","read":"^b$"})");
  as("ann");
  EXPECT_EQ(found("text=x", next), "b1 b0 ");
  EXPECT_EQ(refused_, 1);
}

TEST_F(SearchTest, NamesWhatItCouldNotRead) {
  for (const char* name : {"a", "b", "c", "e"}) fill(name, {made("x")});
  fill("d", {made(packed(std::string(kMostUnpackedBytes, ' ') + "x"))});
  failures_ = {
      {"a", {.failed = true}}, {"b", {.gone = true}}, {"c", {.failed = true, .in_chunk = 1}}};
  EXPECT_EQ(found("text=x"), "e0 ");
  EXPECT_EQ(json::serialize(gaps_),
            R"({"a":"unavailable","b":"unavailable","c":"unreadable","d":"partly_unpacked"})");
}

TEST_F(SearchTest, RefusesBadQuestions) {
  for (const char* query : {"", "text=", "text=x&from=zz", "text=x&from=61.", "text=x&from=6",
                            "text=x&queues=(", "text=x&limit=0", "text=(?=x)&use_regex=true"})
    EXPECT_EQ(get(std::string("/api/coney/search/%2F?") + query).status, 400u) << query;
}

TEST_F(SearchTest, OnlyAFewRunAtOnce) {
  std::vector<SearchPace::Ticket> running(SearchPace::kMostRequests);
  for (auto& ticket : running) ticket = parts_.find<SearchPace>()->admit();
  EXPECT_EQ(get("/api/coney/search/%2F?text=x").status, 503u);
  running.pop_back();
  for (int n = 0; n < 2; ++n) EXPECT_EQ(get("/api/coney/search/%2F?text=x").status, 200u);
}

TEST_F(SearchTest, TheFilterOfAQueueUnpacksOnlyOnRequest) {
  fill("a", {made(packed("order order order"))});
  const std::string path = "/api/coney/queues/%2F/a/browse?direction=backward&body=order";
  EXPECT_EQ(body_of(path).at("messages").as_array().size(), 0u);
  EXPECT_EQ(body_of(path + "&exact=true").at("messages").as_array().size(), 1u);
}

TEST(SearchPace, SearchesShareOneBudgetAndCannotSaveItUp) {
  SearchPace pace;
  const SearchPace::Clock::time_point now(1h);
  EXPECT_EQ(pace.charge({.scanned = 2000}, now), 10ms);
  EXPECT_EQ(pace.charge({.fetched_bytes = 32 << 20}, now), 1010ms);
  EXPECT_EQ(pace.charge({.busy = 2ms}, now + 1h), 18ms);
}

TEST(ExactMessage, UnpacksWhatSpringAndCeleryCompress) {
  for (const MessageRef& message :
       {made(packed("text")), made(packed("te") + packed("xt")),
        made(packed("text", kZlib), {}, {.content_encoding = "deflate:UTF-8"}),
        made(packed("text", kRaw), {}, {.content_encoding = "Deflate"}),
        made(packed("text", kZlib), {{"compression", Value::text("application/x-gzip")}})}) {
    EXPECT_EQ(unpacked(message).at("payload"), "text");
    EXPECT_EQ(unpacked(message).at("damaged"), false);
  }
  EXPECT_TRUE(unpacked(made("x^2 begins like zlib")).is_null());
}

TEST(ExactMessage, UnpackingStopsAtTheLimitOrTheDamage) {
  EXPECT_EQ(unpacked(made(packed("ääää")), 5).at("payload"), "ää");
  EXPECT_EQ(unpacked(made(packed("text")), 3).at("payload_truncated"), true);
  EXPECT_EQ(unpacked(made(packed("text")), 4).at("payload_truncated"), false);
  const MessageRef large = made(packed(std::string(2 * kMostUnpackedBytes, 'a')));
  EXPECT_EQ(unpacked(large).at("payload").as_string().size(), kMostUnpackedBytes);
  const std::string whole = packed("some text");
  for (std::size_t size = 3; size < whole.size(); ++size)
    EXPECT_EQ(unpacked(made(whole.substr(0, size))).at("damaged"), true) << size;
}

TEST(ExactMessage, HeadersKeepWhatJsonLoses) {
  const Value yes = Value::boolean(true);
  const std::pair<Value, const char*> cases[] = {
      {Value{'D', amqp::Decimal{2, 110}}, "1.10"},
      {Value{'D', amqp::Decimal{3, -5}}, "-0.005"},
      {Value{'f', double{1.1F}}, "1.1"},
      {Value::void_value(), "null"},
      {Value::text("\xff\x01"), "0xff01"},
      {Value::array({Value::int64(INT64_MIN), Value::text("\"")}),
       R"([-9223372036854775808,"\""])"},
      {Value::table({{"a", yes}, {"a", yes}}), R"({"a":true,"a":true})"},
      {Value::table({{"2", yes}, {"1", yes}}), R"({"2":true,"1":true})"}};
  for (const auto& [value, text] : cases)
    EXPECT_EQ(
        message_to_json(*made("", {{"h", value}}), false, {}).at("exact_headers").at(0).at("text"),
        text);
  EXPECT_TRUE(survives_json({{"a", yes}, {"b", Value::int64(7)}, {"c", Value::text("ä")}}));
}

}  // namespace
}  // namespace coney::management::search_test
