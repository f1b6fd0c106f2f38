// Finding messages in all queues of a vhost, and reading one of them.
#include <fmt/format.h>

#include <set>
#include <thread>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/http_action.h"
#include "mgmt-ui/cli/command/message_text.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/output/cell_text.h"
#include "mgmt-ui/cli/output/formatter.h"

namespace coney::cli::searching {

namespace json = boost::json;

namespace {

constexpr HttpField kFields[] = {{"from"},
                                 {"limit"},  // These two change from page to page.
                                 {"text"},
                                 {"message-id"},
                                 {"correlation-id"},
                                 {"header"},
                                 {"queues"},
                                 {"state"},
                                 {"use-regex", FieldKind::kFlag},
                                 {"truncate", FieldKind::kNumber, HttpField::kOption, "100"}};
constexpr auto kOptions = options_of<kFields>();
constexpr HttpAction kSearch{"GET", {"coney", "search", "{vhost}"}, std::span(kFields).subspan(2)};

long long limit_of(const Arguments& arguments) {
  return to_integer(arguments.text_or("limit", "100")).value_or(0);
}

std::optional<std::string> check_search(const Arguments& given) {
  if (limit_of(given) < 1) return "--limit must be a positive whole number";
  for (const char* option : {"text", "message-id", "correlation-id", "header"}) {
    if (given.has(option)) return check_action(kSearch, given);
  }
  return "a search needs --text, --message-id, --correlation-id or --header";
}

json::object row_of(const json::object& message) {
  json::object row = message;
  if (const json::object* properties = message.at("properties").if_object())
    row.insert(properties->begin(), properties->end());
  row["payload"] = readable_body(message).at("payload");
  return row;
}

class Search {
 public:
  explicit Search(Context& context)
      : context_(context),
        style_{.form = form_from(context.arguments.text_or("formatter", "table")),
               .headers =
                   !context.arguments.has("no-table-headers") && !context.arguments.has("silent")},
        next_(context.arguments.text_or("from", "")),
        left_(limit_of(context.arguments)) {}

  Outcome run() {
    while (next_ && left_ > 0) {
      const auto page = fetch();
      if (context_.interactive) context_.progress << "\r\x1b[K";
      if (!page) return has_begun() ? finish(page.error()) : page.error();
      take(*page);
    }
    return finish(std::nullopt);
  }

 private:
  bool has_begun() const { return !progress_.empty(); }

  // When a node fails during the search, a load balancer finds another one.
  Result<json::value> fetch() const {
    constexpr long long kMostPerPage = 500;
    const std::string target =
        fmt::format("{}&limit={}&from={}", action_target(kSearch, context_),
                    std::min(left_, kMostPerPage), management::percent_encode(*next_));
    for (int retries = has_begun() ? 3 : 0;; --retries) {
      auto page = context_.node.find(target);
      if (page && page->is_null())
        page =
            error(ExitCode::kDataError, "there is no such vhost, or the node is too old to search");
      if (page || retries == 0) return page;
      std::this_thread::sleep_for(std::chrono::seconds(1));
    }
  }

  void take(const json::value& page) {
    for (const json::value& message : page.at("messages").as_array()) {
      found_.rows.push_back(row_of(message.as_object()));
      --left_;
    }
    // Rows appear at once, so that a search that is interrupted has shown its matches.
    if (style_.form == Form::kTable || style_.form == Form::kCsv) print_rows();
    for (const json::value& gap : page.at("gaps").as_array())
      gaps_.insert(cell_text(gap.at("queue")) + ": " + cell_text(gap.at("reason")));
    if (page.at("cut_off") == true) gaps_.insert("The node is cut off from its cluster.");
    scanned_ += page.at("scanned").as_int64();
    refused_ += page.at("queues_refused").as_int64();
    next_ = page.at("next").is_null() ? std::nullopt : std::optional(cell_text(page.at("next")));
    progress_ = fmt::format("Scanned {} messages; {} of {} queues are done.", scanned_,
                            page.at("queues_done").as_int64(), page.at("queues_total").as_int64());
    if (context_.interactive && next_ && left_ > 0) context_.progress << progress_ << std::flush;
  }

  void print_rows() {
    print(found_, style_, context_.output, context_.progress);
    context_.output.flush();
    style_.headers = style_.headers && found_.rows.empty();
    found_.rows.clear();
  }

  Outcome finish(std::optional<Failure> failure) {
    std::ostream& notes = context_.progress;
    if (!context_.arguments.quiet()) notes << progress_ << '\n';
    if (refused_ != 0) notes << "Queues that you may not read: " << refused_ << '\n';
    if (next_)
      notes << "The search has not reached its end. Continue with --from " << *next_ << '\n';
    if (!failure && gaps_.empty()) return found_;
    print_rows();
    if (!failure) failure = error(ExitCode::kUnavailable, "the search may have missed messages");
    for (const std::string& gap : gaps_) failure->text += "\n" + gap;
    return *failure;
  }

  Context& context_;
  Style style_;
  std::optional<std::string> next_;
  long long left_;
  Table found_{
      {"queue", "cursor", "state", "message_id", "correlation_id", "routing_key", "payload"}, {}};
  std::set<std::string> gaps_;
  std::int64_t scanned_ = 0, refused_ = 0;
  std::string progress_;
};

Outcome search_messages(Context& context) {
  return Search(context).run();
}

Outcome show_message(Context& context) {
  constexpr std::size_t kLongestBody = std::size_t{16} << 20;
  const std::string& given = context.argument(1);
  const std::string cursor = to_integer(given) ? "0-" + given : given;
  const auto page = context.node.get(
      fmt::format("{}?limit=1&scan=1&truncate={}&from={}",
                  api_path({"coney", "queues", context.vhost(), context.argument(0), "browse"}),
                  kLongestBody, management::percent_encode(cursor)));
  if (!page) return page.error();
  const json::array& messages = page->at("messages").as_array();
  if (messages.empty() || cell_text(messages[0].at("cursor")) != cursor)
    return error(ExitCode::kDataError, "the queue has no message at " + cursor);
  return Document{messages[0], message_text(messages[0].as_object())};
}

constexpr Command kCommands[] = {
    {.name = "search_messages",
     .usage = "[--vhost <vhost>] [--text <text>] [--message-id <id>] [--correlation-id <id>] "
              "[--header <name[=value]>] [--use-regex] [--queues <pattern>] [--state "
              "ready|unacked] [--limit <messages>] [--truncate <bytes>] [--from <cursor>]",
     .help = "Finds messages in all queues and streams of a vhost, without removing them",
     .run = search_messages,
     .options = kOptions,
     .check = check_search},
    {.name = "show_message",
     .usage = "[--vhost <vhost>] <queue> <cursor>",
     .help = "Shows a message that search_messages or browse_messages has found",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = show_message},
};

}  // namespace

}  // namespace coney::cli::searching

std::span<const coney::cli::Command> coney::cli::search_commands() {
  return searching::kCommands;
}
