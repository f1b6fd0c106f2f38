#include "mgmt-ui/http/server/session.h"

#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/core/string.hpp>

#include "mgmt-ui/base/http/event_subscription.h"

namespace coney::management {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using std::chrono::seconds;

namespace {

constexpr seconds kHead{15};         // of a head that has begun
constexpr seconds kTurn{30};         // after which one looks whose turn it is
constexpr seconds kQuiet{15};        // after which a client without events gets a sign of life
constexpr seconds kLoginCheck{1};    // after which the login of a quiet stream is checked again
constexpr std::size_t kRead = 4096;  // of a head
constexpr std::size_t kReadBody = 65536;            // at most
constexpr std::size_t kShortAnswer = 64 * 1024;     // that is written with its head in one go
constexpr std::size_t kLongBody = 4 * 1024 * 1024;  // what a long list takes while it is written
constexpr std::size_t kRefusedBody = 64 * 1024;     // read, so that the connection may go on

// A client of whom nothing is known but that it has connected, as long as it lives.
class Quiet {
 public:
  Quiet(IdleConnections& all, std::string address, std::function<void()> end)
      : all_(all), place_(all.add(std::move(address), std::move(end))) {}
  ~Quiet() { all_.remove(place_); }
  Quiet(const Quiet&) = delete;
  Quiet& operator=(const Quiet&) = delete;

 private:
  IdleConnections& all_;
  const IdleConnections::Place place_;
};

// The bytes are not HTTP; the network is not at fault.
bool is_malformed(const boost::system::error_code& error) {
  return error && error.category() == make_error_code(http::error::bad_method).category();
}

}  // namespace

// What a client has to take yet, as long as it lives.
class Session::Unread {
 public:
  Unread(Session& session, std::size_t bytes)
      : all_(session.waiting_.unread),
        place_(all_.add(bytes, UnreadAnswers::Clock::now(),
                        [&stream = session.stream_] { stream.close(); })) {}
  ~Unread() { all_.remove(place_); }
  Unread(const Unread&) = delete;
  Unread& operator=(const Unread&) = delete;

  void progressed() { all_.progressed(place_, UnreadAnswers::Clock::now()); }

 private:
  UnreadAnswers& all_;
  const UnreadAnswers::Place place_;
};

asio::awaitable<void> Session::run() {
  bool go_on = true;
  while (go_on) {
    RequestParser parser;
    parser.header_limit(kMaxHead);
    parser.body_limit(boost::none);  // read_body() knows
    go_on = co_await read_head(parser);
    if (go_on) go_on = co_await serve_one(parser);
  }
}

// ---- reading ----

void Session::expires_after(std::chrono::milliseconds time) {
  if (time == std::chrono::milliseconds::zero()) return stream_.expires_never();
  stream_.expires_after(time);
}

asio::awaitable<bool> Session::read_head(RequestParser& parser) {
  const Quiet quiet(waiting_.idle, peer_.address, [this] { stream_.close(); });
  const bool begun = co_await await_request();
  if (!begun) co_return false;
  stream_.expires_after(kHead);
  error_code error;
  while (!error && !parser.is_header_done()) co_await parse_some(parser, error);
  if (error == http::error::header_limit) {
    co_await write(empty_answer(431), 11, false, false);
  } else if (is_malformed(error)) {
    co_await write(empty_answer(400), 11, false, false);
  }
  co_return !error;
}

// A client may be silent for longer than a head may take.
asio::awaitable<bool> Session::await_request() {
  if (buffer_.size() != 0) co_return true;
  expires_after(limits_.idle);
  error_code error;
  buffer_.commit(co_await stream_.read_some(buffer_.prepare(kRead), error));
  co_return !error;
}

// What has been read, then, if that is not enough, what comes next.
asio::awaitable<void> Session::parse_some(RequestParser& parser, error_code& error) {
  if (buffer_.size() != 0) {
    buffer_.consume(parser.put(buffer_.data(), error));
    if (error != http::error::need_more) co_return;
    error = {};
  }
  const std::size_t room = buffer_.max_size() - buffer_.size();
  if (room == 0) {
    error = http::error::buffer_overflow;
    co_return;
  }
  const std::size_t most = parser.is_header_done() ? kReadBody : kRead;
  buffer_.commit(co_await stream_.read_some(buffer_.prepare(std::min(room, most)), error));
}

asio::awaitable<Session::Body> Session::read_body(RequestParser& parser, std::size_t limit,
                                                  bool wanted) {
  if (parser.is_done()) co_return Body::kRead;
  const auto length = parser.content_length();
  if (length && *length > limit) co_return Body::kTooLarge;
  parser.body_limit(limit);
  if (wanted) {
    const bool told = co_await say_continue(parser);
    if (!told) co_return Body::kLost;
  }
  expires_after(limits_.step);
  while (!parser.is_done()) {
    if (wanted) expires_after(limits_.step);  // a stranger has that time for all of it
    error_code error;
    co_await parse_some(parser, error);
    if (error == http::error::body_limit) co_return Body::kTooLarge;
    if (error) co_return is_malformed(error) ? Body::kMalformed : Body::kLost;
  }
  co_return Body::kRead;
}

asio::awaitable<bool> Session::say_continue(const RequestParser& parser) {
  if (!beast::iequals(parser.get()[http::field::expect], "100-continue")) co_return true;
  co_return co_await write_text("HTTP/1.1 100 Continue\r\n\r\n", nullptr);
}

// ---- answering ----

asio::awaitable<bool> Session::serve_one(RequestParser& parser) {
  const bool is_head = parser.get().method() == http::verb::head;
  const unsigned version = parser.get().version();
  auto admitted = co_await admit(request_of(parser.get(), peer_));
  const bool is_last = ++requests_ == limits_.requests;
  bool keep_alive = parser.keep_alive() && !is_last;
  Answer answer;
  if (auto* refusal = std::get_if<Answer>(&admitted)) {
    const Body body = co_await read_body(parser, kRefusedBody, false);
    keep_alive = keep_alive && body == Body::kRead;
    answer = std::move(*refusal);
  } else {
    auto& call = std::get<Api::Admitted>(admitted);
    const bool waits =
        !parser.is_done() && parser.content_length().value_or(UINT64_MAX) > buffer_.size();
    const Body body = co_await read_body(parser, call.max_body, true);
    if (body == Body::kLost) co_return false;
    keep_alive = keep_alive && body == Body::kRead;
    if (body == Body::kTooLarge) {
      answer = error_answer(413, "payload_too_large",
                            "The request body exceeds the size limit of this endpoint.");
    } else if (body == Body::kMalformed) {
      answer = empty_answer(400);
    } else {
      call.call->request.body = std::move(parser.get().body());
      answer = co_await answer_to(std::move(call), waits);
    }
  }
  if (answer.events) {
    co_await write_events(std::move(answer), version);
    co_return false;
  }
  keep_alive = keep_alive && !answer.close;
  while (answer.rest && answer.body.size() < kShortBody) {
    const bool more = co_await write_piece(*answer.rest, answer.body);
    if (!more) answer.rest.reset();
  }
  if (answer.rest) co_return co_await write_long(std::move(answer), version, keep_alive, is_head);
  co_return co_await write(std::move(answer), version, keep_alive, is_head);
}

// Waits until the function that `start` is given has been called. That does not count as idle,
// however long it takes.
template <typename T, typename Start>
asio::awaitable<T> Session::result_of(Start start) {
  stream_.expires_never();
  auto begin = [this, &start](auto handler) {
    auto waiting = std::make_shared<decltype(handler)>(std::move(handler));
    start([waiting, executor = stream_.executor()](T result) {
      asio::post(executor, [waiting, result = std::move(result)]() mutable {
        std::move (*waiting)(std::move(result));
      });
    });
  };
  co_return co_await asio::async_initiate<const asio::use_awaitable_t<>&, void(T)>(
      std::move(begin), asio::use_awaitable);
}

asio::awaitable<Api::Admission> Session::admit(Request head) {
  auto start = [this, &head](auto then) {
    api_.await_directory([this, &head, then] { api_.admit(std::move(head), then); });
  };
  co_return co_await result_of<Api::Admission>(start);
}

asio::awaitable<LoginState> Session::check_login(const LoginCheck& check) {
  auto start = [&check](auto then) { check(then); };
  co_return co_await result_of<LoginState>(start);
}

// A client can hold its body back until its login has ended.
asio::awaitable<Answer> Session::answer_to(Api::Admitted admitted, bool has_waited) {
  if (has_waited) {
    const LoginCheck check = admitted.login_check();
    const LoginState login = co_await check_login(check);
    if (login != LoginState::kValid) co_return login_refusal(login);
  }
  auto start = [this, &admitted](auto then) { api_.carry_out(std::move(admitted), then); };
  co_return co_await result_of<Answer>(start);
}

// ---- writing ----

asio::awaitable<bool> Session::write(Answer answer, unsigned version, bool keep_alive,
                                     bool is_head) {
  Unread unread(*this, answer.body.size());
  std::string head = head_of(answer, BodyLength::kOfBody, version, keep_alive);
  if (is_head) answer.body.clear();
  if (answer.body.size() <= kShortAnswer) head += std::exchange(answer.body, {});
  for (const std::string_view text : {std::string_view(head), std::string_view(answer.body)}) {
    const bool written = co_await write_text(text, &unread);
    if (!written) co_return false;
  }
  co_return keep_alive;
}

// As fast as the client takes it. Without chunks the end of the connection is that of the body.
asio::awaitable<bool> Session::write_long(Answer answer, unsigned version, bool keep_alive,
                                          bool is_head) {
  const bool chunked = version >= 11;
  keep_alive = keep_alive && chunked;
  Unread unread(*this, kLongBody);
  const BodyLength length = chunked ? BodyLength::kChunked : BodyLength::kUntilEnd;
  const std::string head = head_of(answer, length, version, keep_alive);
  const bool begun = co_await write_text(head, &unread);
  if (!begun || is_head) co_return begun&& keep_alive;
  std::string piece = std::move(answer.body);
  for (bool more = true; more;) {
    const LoginState login = co_await check_login(answer.check_login);
    if (login != LoginState::kValid) co_return false;
    if (piece.empty()) more = co_await write_piece(*answer.rest, piece);
    if (piece.empty()) continue;
    const std::string text = chunked ? chunk_of(piece) : std::move(piece);
    piece.clear();
    const bool written = co_await write_text(text, &unread);
    if (!written) co_return false;
  }
  if (!chunked) co_return false;
  const bool ended = co_await write_text("0\r\n\r\n", &unread);
  co_return ended&& keep_alive;
}

// The next piece, once it is this client's turn: others are served between two of them. False: that
// was the last.
asio::awaitable<bool> Session::write_piece(LongBody& body, std::string& to) {
  asio::steady_timer first(stream_.executor());
  {
    const Turns::Turn turn(waiting_.turns, [&first] { first.cancel(); });
    while (!turn.is_first()) {
      first.expires_after(kTurn);
      error_code woken;
      co_await first.async_wait(asio::redirect_error(asio::use_awaitable, woken));
    }
    if (!body.write(to)) co_return false;
  }
  co_await asio::post(stream_.executor(), asio::use_awaitable);
  co_return true;
}

// Until the client goes or its login ends; what it does not read is dropped, not kept.
asio::awaitable<void> Session::write_events(Answer answer, unsigned version) {
  const auto events = std::move(answer.events);
  const std::string head = head_of(answer, BodyLength::kUntilEnd, version, false);
  bool there = co_await write_text(head, nullptr);
  asio::steady_timer news(stream_.executor());
  events->on_news([&news] { news.cancel(); });
  auto written_at = std::chrono::steady_clock::now();
  while (there) {
    const LoginState login = co_await check_login(answer.check_login);
    std::string text =
        login == LoginState::kValid ? events->take() : events->refuse(login_refusal(login).status);
    if (login == LoginState::kEnded) text += ": the login has ended\n\n";
    if (text.empty() && std::chrono::steady_clock::now() >= written_at + kQuiet)
      text = ": quiet\n\n";
    if (text.empty()) {
      news.expires_after(kLoginCheck);
      error_code woken;
      co_await news.async_wait(asio::redirect_error(asio::use_awaitable, woken));
      continue;
    }
    const bool written = co_await write_text(text, nullptr);
    there = written && login != LoginState::kEnded;
    written_at = std::chrono::steady_clock::now();
  }
  events->on_news(nullptr);
}

asio::awaitable<bool> Session::write_text(std::string_view text, Unread* unread) {
  while (!text.empty()) {
    expires_after(limits_.step);
    error_code error;
    const std::size_t written = co_await stream_.write_some(asio::buffer(text), error);
    if (error) co_return false;
    text.remove_prefix(written);
    if (unread) unread->progressed();
  }
  co_return true;
}

}  // namespace coney::management
