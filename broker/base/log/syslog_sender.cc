#include "broker/base/log/syslog_sender.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <ctime>

#include "broker/base/transport/tcp_transport.h"
#include "broker/base/transport/tls_transport.h"

namespace coney::log {

SyslogSender::SyslogSender(SyslogConfig config) : config_(std::move(config)) {
  std::array<char, 256> name{};
  own_host_ = ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "-";
}

bool SyslogSender::send(const Entry& entry) {
  using namespace std::chrono_literals;
  if (retry_at_ && Deadline::clock::now() < *retry_at_) return false;
  const SetupResult<void> written = write(frame(entry));
  if (written) {
    // UDP reports a closed port only for every other line.
    if (retry_at_ && Deadline::clock::now() > *retry_at_ + 1h) retry_at_.reset();
    return true;
  }
  server_.reset();
  if (!retry_at_)
    failure_ = fmt::format("syslog server {}:{} loses log lines: {}", config_.host, config_.port,
                           written.error().reason);
  retry_at_ = Deadline::clock::now() + 3s;
  return false;
}

// Streams count the octets, as in RFC 5425 and RFC 6587.
std::string SyslogSender::frame(const Entry& entry) const {
  const unsigned priority = config_.facility * 8 + static_cast<unsigned>(Level::kEmergency) -
                            static_cast<unsigned>(entry.level);
  std::string text = format_line(entry, config_.format);
  text.pop_back();
  if (config_.format == Format::kPlaintext)
    text.erase(0, text.find('<'));  // The header has time and level.
  const std::time_t seconds = std::chrono::system_clock::to_time_t(entry.time);
  std::tm parts{};
  std::array<char, 32> time{};
  if (config_.is_rfc5424) {
    std::strftime(time.data(), time.size(), "%FT%T", gmtime_r(&seconds, &parts));
    text = fmt::format("<{}>1 {}.{:06}Z {} {} {} - - {}", priority, time.data(),
                       entry.time.time_since_epoch() / std::chrono::microseconds(1) % 1'000'000,
                       own_host_, config_.identity, ::getpid(), text);
  } else {
    std::strftime(time.data(), time.size(), "%b %e %T", localtime_r(&seconds, &parts));
    text = fmt::format("<{}>{} {} {}[{}]: {}", priority, time.data(), own_host_, config_.identity,
                       ::getpid(), text);
  }
  return config_.way == SyslogConfig::Way::kUdp ? text : fmt::format("{} {}", text.size(), text);
}

SetupResult<void> SyslogSender::connect(Deadline deadline) {
  using enum SyslogConfig::Way;
  auto socket = connect_to_server(config_.host, config_.port, deadline,
                                  config_.way == kUdp ? SOCK_DGRAM : SOCK_STREAM);
  if (!socket) return socket.error();
  if (config_.way != kTls) {
    server_ = std::make_unique<TcpTransport>(std::move(*socket));
    return {};
  }
  const auto context = TlsContext::load_for_client(config_.tls);
  if (!context) return context.error();
  auto tls = std::make_unique<TlsTransport>(std::move(*socket), **context);
  tls->be_client_of(config_.host);
  const IoResult result = complete(*tls, deadline, [&tls] { return tls->handshake(); });
  if (result.status != IoStatus::kOk) return error_of(result);
  server_ = std::move(tls);
  return {};
}

SetupResult<void> SyslogSender::write(std::string bytes) {
  const Deadline deadline = Deadline::clock::now() + std::chrono::seconds(2);
  // A server that has restarted would swallow one line.
  pollfd closed{.fd = server_ ? server_->fd() : -1, .events = POLLRDHUP};
  if (!server_ || (config_.way != SyslogConfig::Way::kUdp && ::poll(&closed, 1, 0) != 0)) {
    if (auto connected = connect(deadline); !connected) return connected;
  }
  for (std::size_t done = 0; done != bytes.size();) {
    const iovec rest{bytes.data() + done, bytes.size() - done};
    const IoResult result =
        complete(*server_, deadline, [&] { return server_->write({&rest, 1}); });
    if (result.status != IoStatus::kOk) return error_of(result);
    done += result.bytes;
  }
  return {};
}

}  // namespace coney::log
