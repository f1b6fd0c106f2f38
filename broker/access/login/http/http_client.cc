#include "broker/access/login/http/http_client.h"

#include <fmt/format.h>
#include <poll.h>

#include <boost/algorithm/string/predicate.hpp>
#include <boost/beast/core/detail/base64.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <boost/url/url.hpp>

#include "broker/base/transport/tcp_transport.h"
#include "broker/base/transport/tls_transport.h"
#include "broker/config/tls_options.h"

namespace coney {
namespace {

namespace beast_http = boost::beast::http;

constexpr std::chrono::seconds kLongestIdle{30};

std::string basic_authorization(const std::string& text) {
  namespace base64 = boost::beast::detail::base64;
  std::string encoded(base64::encoded_size(text.size()), '\0');
  encoded.resize(base64::encode(encoded.data(), text.data(), text.size()));
  return "Basic " + encoded;
}

std::string request_text(const HttpUrl& url, const std::optional<std::string>& body,
                         std::string_view type = "application/x-www-form-urlencoded") {
  std::string text = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: Coney\r\n",
                                 body ? "POST" : "GET", url.target, url.authority);
  if (!url.authorization.empty()) text += fmt::format("Authorization: {}\r\n", url.authorization);
  if (!body) return text + "\r\n";
  return text +
         fmt::format("Content-Type: {}\r\nContent-Length: {}\r\n\r\n{}", type, body->size(), *body);
}

// One request and its reply on a connection.
class RoundTrip {
 public:
  RoundTrip(Transport& transport, Deadline deadline, std::size_t longest_body)
      : transport_(transport), deadline_(deadline) {
    constexpr std::uint32_t kLongestHead = std::size_t{64} * 1024;
    parser_.header_limit(kLongestHead);
    parser_.body_limit(longest_body);
  }

  SetupResult<HttpReply> run(std::string_view request) {
    while (!request.empty()) {
      const IoResult sent = complete(transport_, deadline_, [&] {
        const iovec piece{const_cast<char*>(request.data()), request.size()};
        IoResult result = transport_.write({&piece, 1});
        request.remove_prefix(result.bytes);
        return result;
      });
      if (sent.status != IoStatus::kOk) return error_of(sent);
    }
    while (!parser_.is_done()) {
      if (auto error = receive()) return *error;
    }
    return HttpReply{parser_.get().result_int(), std::move(parser_.get().body()),
                     std::string(parser_.get()[beast_http::field::location]),
                     std::string(parser_.get()[beast_http::field::retry_after])};
  }

  bool has_heard() const { return has_heard_; }
  bool may_reuse() const { return parser_.is_done() && parser_.keep_alive() && unparsed_.empty(); }

 private:
  std::optional<SetupError> receive() {
    std::array<char, std::size_t{16} * 1024> buffer{};
    const IoResult read = complete(transport_, deadline_, [&] { return transport_.read(buffer); });
    boost::system::error_code error;
    if (read.status == IoStatus::kEof && parser_.is_header_done()) {
      parser_.put_eof(error);
    } else if (read.status != IoStatus::kOk) {
      return error_of(read);
    }
    has_heard_ = true;
    unparsed_.append(buffer.data(), read.bytes);
    while (!error && !unparsed_.empty() && !parser_.is_done())
      unparsed_.erase(0, parser_.put(boost::asio::buffer(unparsed_), error));
    if (unparsed_.size() > kLongestUnparsed) error = beast_http::error::buffer_overflow;
    if (!error || error == beast_http::error::need_more) return std::nullopt;
    return SetupError{"the reply is not valid HTTP, or too long: " + error.message()};
  }

  static constexpr std::size_t kLongestUnparsed = std::size_t{128} * 1024;

  Transport& transport_;
  const Deadline deadline_;
  beast_http::response_parser<beast_http::string_body> parser_;
  std::string unparsed_;
  bool has_heard_ = false;
};

}  // namespace

std::string encode_form(const FormFields& fields) {
  const auto encoded = [](const std::string& text) {
    return boost::urls::encode(text, boost::urls::unreserved_chars);
  };
  std::string form;
  for (const auto& [name, value] : fields)
    form += fmt::format("{}{}={}", form.empty() ? "" : "&", encoded(name), encoded(value));
  return form;
}

std::optional<HttpUrl> HttpUrl::parse(std::string_view text) {
  using boost::urls::scheme;
  const auto url = boost::urls::parse_uri(text);
  if (!url || url->encoded_host().empty()) return std::nullopt;
  const bool is_tls = url->scheme_id() == scheme::https;
  if (!is_tls && url->scheme_id() != scheme::http) return std::nullopt;
  const std::uint16_t usual_port = is_tls ? 443 : 80;
  HttpUrl parsed{
      is_tls,
      url->host_address(),
      url->has_port() ? url->port_number() : usual_port,
      std::string(url->encoded_host_and_port()),
      url->encoded_path().empty() ? "/" : std::string(url->encoded_path()),
      url->has_userinfo() ? basic_authorization(url->user() + ":" + url->password()) : ""};
  if (url->has_query()) parsed.target.append("?").append(url->encoded_query());
  return parsed.port == 0 ? std::nullopt : std::optional(parsed);
}

HttpUrl HttpUrl::with_query(const FormFields& fields) const {
  HttpUrl url = *this;
  if (!fields.empty())
    url.target += (target.find('?') == target.npos ? '?' : '&') + encode_form(fields);
  return url;
}

std::optional<HttpUrl> HttpUrl::redirected_to(std::string_view location) const {
  const std::string own = shown();
  const auto base = boost::urls::parse_uri(own);
  const auto reference = boost::urls::parse_uri_reference(location);
  boost::urls::url resolved;
  if (!base || !reference || !boost::urls::resolve(*base, *reference, resolved))
    return std::nullopt;
  std::optional<HttpUrl> next = parse(resolved.buffer());
  if (next && next->authorization.empty() && boost::iequals(next->host, host))
    next->authorization = authorization;
  return next;
}

std::string HttpUrl::shown() const {
  return fmt::format("{}://{}{}", is_tls ? "https" : "http", authority,
                     target.substr(0, target.find('?')));
}

SetupResult<std::unique_ptr<HttpClient>> HttpClient::open(const BackendTls& tls,
                                                          const Limits& limits) {
  auto context = TlsContext::load_for_client(tls_options(tls.files));
  if (!context) return context.error();
  return std::make_unique<HttpClient>(*context, tls, limits);
}

SetupResult<HttpReply> HttpClient::request(const HttpUrl& url,
                                           const std::optional<std::string>& form) {
  constexpr int kMostRedirects = 5;
  constexpr std::array kRedirects{301U, 302U, 303U, 307U, 308U};
  const Deadline deadline = Deadline::clock::now() + limits_.request;
  const auto failure = [&url](std::string_view why) {
    return SetupError{fmt::format("{}: {}", url.shown(), why)};
  };
  HttpUrl current = url;
  std::optional<std::string> body = form;
  for (int redirects = 0; redirects <= kMostRedirects; ++redirects) {
    auto reply = try_request(current, request_text(current, body), deadline);
    if (!reply) return failure(reply.error().reason);
    if (reply->location.empty() || std::ranges::count(kRedirects, reply->status) == 0) return reply;
    const auto next = current.redirected_to(reply->location);
    if (!next) return failure("the server redirects to an invalid URL");
    if (current.is_tls && !next->is_tls) return failure("the server redirects from https to http");
    if (!limits_.may_leave_host && !boost::iequals(next->host, url.host))
      return failure("the server redirects to another host");
    if (reply->status < 307) body.reset();  // Only 307 and 308 keep the method (RFC 9110, 15.4).
    current = *next;
  }
  return failure("the server redirects too often");
}

SetupResult<HttpReply> HttpClient::post_json(const HttpUrl& url, const std::string& body) {
  return try_request(url, request_text(url, body, "application/json"),
                     Deadline::clock::now() + limits_.request);
}

SetupResult<HttpReply> HttpClient::try_request(const HttpUrl& url, const std::string& text,
                                               Deadline deadline) {
  const std::string origin = fmt::format("{} {}", url.is_tls, url.authority);
  for (std::unique_ptr<Transport> transport = take_idle(origin);; transport.reset()) {
    const bool is_reused = transport != nullptr;
    if (!is_reused) {
      auto made = connect(url, std::min(deadline, Deadline::clock::now() + limits_.connect));
      if (!made) return made.error();
      transport = std::move(*made);
    }
    RoundTrip trip(*transport, deadline, limits_.body);
    auto reply = trip.run(text);
    // The server may have closed the connection while it was idle.
    if (!reply && is_reused && !trip.has_heard() && Deadline::clock::now() < deadline) continue;
    if (reply && reply->status >= 200 && trip.may_reuse()) {
      const std::lock_guard lock(mutex_);
      idle_[origin].push_back({std::move(transport), Deadline::clock::now()});
    }
    return reply;
  }
}

SetupResult<std::unique_ptr<Transport>> HttpClient::connect(const HttpUrl& url,
                                                            Deadline deadline) const {
  auto socket = connect_to_server(url.host, url.port, deadline);
  if (!socket) return socket.error();
  if (!url.is_tls) return std::make_unique<TcpTransport>(std::move(*socket));
  auto tls = std::make_unique<TlsTransport>(std::move(*socket), *context_);
  tls->be_client_of(server_name_.value_or(url.host));
  const IoResult result = complete(*tls, deadline, [&tls] { return tls->handshake(); });
  if (result.status != IoStatus::kOk) return error_of(result);
  return tls;
}

// Bytes that came while the connection was idle would be taken for the next reply.
std::unique_ptr<Transport> HttpClient::take_idle(const std::string& origin) {
  const std::lock_guard lock(mutex_);
  for (std::vector<Idle>& idle = idle_[origin]; !idle.empty();) {
    std::unique_ptr<Transport> transport = std::move(idle.back().transport);
    idle.pop_back();
    char byte = 0;
    if (transport->read({&byte, 1}).status == IoStatus::kWantRead) return transport;
  }
  return nullptr;
}

void HttpClient::close_idle(Deadline now) {
  const std::lock_guard lock(mutex_);
  for (auto& [origin, idle] : idle_)
    std::erase_if(idle, [now](const Idle& each) { return now - each.since > kLongestIdle; });
}

}  // namespace coney
