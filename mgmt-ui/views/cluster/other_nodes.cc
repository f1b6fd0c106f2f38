#include "mgmt-ui/views/cluster/other_nodes.h"

#include "persistence/fields.h"

namespace coney::management {
namespace {

std::vector<std::string> flattened(const Query& pairs) {
  std::vector<std::string> texts;
  for (const auto& [name, value] : pairs) texts.insert(texts.end(), {name, value});
  return texts;
}

Query read_pairs(FieldReader& fields) {
  std::vector<std::string> texts;
  fields(texts);
  Query pairs;
  for (std::size_t n = 1; n < texts.size(); n += 2) pairs.emplace_back(texts[n - 1], texts[n]);
  return pairs;
}

void visit_texts(auto& fields, auto& asked) {
  fields(asked.user);
  fields(asked.tags);
  fields(asked.request.method);
  fields(asked.request.path);
  fields(asked.request.body);
  fields(asked.request.peer.address);
}

void write_request(FieldWriter& fields, const NodeRequest& asked) {
  visit_texts(fields, asked);
  fields(flattened(asked.request.query));
  fields(flattened(asked.request.headers));
  fields(asked.request.peer.local_user.value_or(""));
}

NodeRequest read_request(FieldReader& fields) {
  NodeRequest asked;
  visit_texts(fields, asked);
  asked.request.query = read_pairs(fields);
  asked.request.headers = read_pairs(fields);
  std::string local_user;
  fields(local_user);
  if (!local_user.empty()) asked.request.peer.local_user = local_user;
  return asked;
}

}  // namespace

void OtherNodes::send(NodeNumber to, Kind kind, const std::string& bytes) const {
  ports_.send(to, static_cast<char>(kind) + bytes);
}

void OtherNodes::link_changed(NodeNumber node, bool is_linked) {
  ++changes_[node];
  if (is_linked) return send(node, Kind::kListens);
  listening_.erase(node);
  unread_news_.erase(node);
  ports_.listens(node, false);
  telling_.erase(node);
  shared_.forget(node);
  give_up([node](const Question& question) { return question.node == node; });
}

void OtherNodes::receive(NodeNumber from, std::string_view message) {
  if (message.empty()) return;
  const auto kind = static_cast<Kind>(message.front());
  message.remove_prefix(1);
  switch (kind) {
    case Kind::kListens:
      return welcome(from);
    case Kind::kBegins:
      telling_.insert(from);
      return shared_.forget(from);
    case Kind::kState:
      return telling_.contains(from) ? shared_.take_state(message) : void();
    case Kind::kSums:
      return telling_.contains(from) ? shared_.take_sums(from, message) : void();
    case Kind::kNews:
      return telling_.contains(from) ? shared_.take_news(message) : void();
    case Kind::kRefresh:
    case Kind::kRequest:
      return answer(from, kind, message);
    case Kind::kAnswer:
      return take_answer(message);
    case Kind::kStops:
      return ports_.stops(from);
    case Kind::kLogins:
      return ports_.merge_logins(message);
    case Kind::kRecorder:
      return ports_.to_recorder(from, message);
  }
}

void OtherNodes::tick() {
  ++ticks_;
  shared_.tick();
  give_up([this](const Question& question) { return question.until <= ticks_; });
}

// ---- statistics ----

void OtherNodes::welcome(NodeNumber node) {
  listening_.insert(node);
  send(node, Kind::kLogins, ports_.all_logins());
  send_state(node);
  ports_.listens(node, true);
}

void OtherNodes::send_state(NodeNumber node) {
  send(node, Kind::kBegins);
  for (const std::string& part : shared_.state()) send(node, Kind::kState, part);
  send(node, Kind::kSums, shared_.sums());
}

void OtherNodes::share(std::span<const StatsEvent> events) {
  const std::string news = shared_.news_of(events);
  if (news.empty()) return;
  for (const NodeNumber node : listening_) send_news(node, news);
}

// News must not pile up on a slow link. The answer to a question shows that the node has read the
// news before it. A node that is too far behind gets no news, and later the whole state instead.
void OtherNodes::send_news(NodeNumber node, const std::string& news) {
  UnreadNews& unread = unread_news_[node];
  if (unread.bytes >= kMostUnreadNews && unread.is_asked) {
    unread.has_gap = true;
    return;
  }
  send(node, Kind::kNews, news);
  unread.bytes += news.size();
  if (unread.bytes < kMostUnreadNews / 8 || std::exchange(unread.is_asked, true)) return;
  const auto on_read = [this, node, bytes = unread.bytes](const std::optional<Answer>& answer) {
    if (!answer) return;  // The link has ended.
    UnreadNews& rest = unread_news_.at(node);
    const bool has_gap = rest.has_gap;
    rest = {.bytes = rest.bytes - bytes};
    if (has_gap) send_state(node);
  };
  ask(node, Kind::kRefresh, {}, on_read, UINT64_MAX);
}

// A node sends its latest events before its answer.
void OtherNodes::refresh(const std::function<void()>& then) {
  if (listening_.empty()) return then();
  const auto left = std::make_shared<std::size_t>(listening_.size());
  for (const NodeNumber node : listening_) {
    ask(node, Kind::kRefresh, {}, [left, then](const std::optional<Answer>&) {
      if (--*left == 0) then();
    });
  }
}

// Messages arrive in order, so the answer to a refresh shows that the logins have arrived.
void OtherNodes::share_logins(const std::string& news, const std::function<void()>& then) {
  for (const NodeNumber node : listening_) send(node, Kind::kLogins, news);
  refresh(then);
}

// ---- requests ----

void OtherNodes::ask(NodeNumber node, const NodeRequest& request, ThenNode then) {
  if (!listening_.contains(node)) return then(std::nullopt);
  ask(node, Kind::kRequest, request, std::move(then));
}

void OtherNodes::ask(NodeNumber node, Kind kind, const NodeRequest& request, ThenNode then,
                     std::optional<std::uint64_t> until) {
  const bool is_quick =
      request.request.method == Method::kGet && request.request.header(kNodeHeader).empty();
  const unsigned patience = is_quick ? kPatienceToRead : kPatienceToChange;
  questions_.emplace(++last_question_,
                     Question{node, until.value_or(ticks_ + patience), std::move(then)});
  std::string bytes;
  FieldWriter fields(bytes);
  fields(last_question_);
  write_request(fields, request);
  send(node, kind, bytes);
}

void OtherNodes::answer(NodeNumber from, Kind kind, std::string_view bytes) {
  FieldReader question(bytes);
  std::uint64_t number = 0;
  question(number);
  NodeRequest request = read_request(question);
  if (!question.ok()) return;
  const Respond respond = [this, from, number, link = changes_[from]](Answer given) {
    if (changes_[from] != link) return;
    complete(given);
    std::string reply;
    FieldWriter fields(reply);
    fields(number);
    fields(std::uint64_t{given.status});
    fields(given.content_type);
    fields(given.body);
    send(from, Kind::kAnswer, reply);
  };
  if (kind == Kind::kRefresh) return ports_.refresh([respond] { respond(no_content()); });
  ports_.answer(std::move(request), respond);
}

void OtherNodes::take_answer(std::string_view bytes) {
  FieldReader fields(bytes);
  std::uint64_t number = 0, status = 0;
  Answer given;
  fields(number);
  fields(status);
  fields(given.content_type);
  fields(given.body);
  given.status = static_cast<unsigned>(status);
  if (!fields.ok()) return;
  if (const auto question = questions_.extract(number)) question.mapped().then(std::move(given));
}

void OtherNodes::give_up(const std::function<bool(const Question&)>& should_fail) {
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, question] : questions_) {
    if (should_fail(question)) numbers.push_back(number);
  }
  for (const std::uint64_t number : numbers) questions_.extract(number).mapped().then(std::nullopt);
}

}  // namespace coney::management
