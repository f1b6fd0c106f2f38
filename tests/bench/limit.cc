#include "tests/bench/limit.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cstring>
#include <deque>
#include <map>

#include "tests/bench/event_queue.h"
#include "tests/bench/failure.h"
#include "tests/bench/interruption.h"
#include "tests/bench/limit_copies.h"
#include "tests/bench/login.h"
#include "tests/bench/socket.h"

namespace bench {
namespace {

constexpr std::uint32_t kLimitFrame = 131'072;
constexpr std::size_t kLimitRead = std::size_t{256} << 10;
constexpr std::size_t kLimitBacklog = std::size_t{1} << 20;  // then publishers wait for consumers

// Bytes that are appended at one end and taken from the other.
class ByteFifo {
 public:
  std::string_view view() const { return {bytes_.data() + begin_, end_ - begin_}; }
  std::size_t size() const { return end_ - begin_; }
  char* room(std::size_t count) {
    if (end_ + count > bytes_.size()) {
      std::memmove(bytes_.data(), bytes_.data() + begin_, size());
      end_ -= std::exchange(begin_, 0);
      bytes_.resize(std::max(bytes_.size(), 4 * end_ + count));
    }
    return bytes_.data() + end_;
  }
  void grow(std::size_t count) { end_ += count; }
  void append(std::string_view bytes) { grow(bytes.copy(room(bytes.size()), bytes.size())); }
  void drop(std::size_t count) {
    begin_ += count;
    if (begin_ == end_) begin_ = end_ = 0;
  }

 private:
  std::string bytes_;
  std::size_t begin_ = 0, end_ = 0;
};

// A connection with channel 1.
struct LimitClient {
  Socket socket;
  ByteFifo in, out;
  std::uint32_t events = EPOLLIN;
  bool has_begun = false, confirms = false;
  std::uint64_t published = 0, submitted = 0;
  struct Confirm {
    std::uint64_t tag = 0, bytes = 0;  // It is due when so many bytes are committed.
  };
  std::deque<Confirm> unsent;
  std::string deliver;  // the frame; empty: it does not consume
  std::uint64_t delivered = 0, acknowledged = 0, prefetch = 0;
  std::uint64_t next = 0;  // The messages in front of this byte are not for it.

  void send(std::uint16_t channel, const auto& method) {
    std::string frame;
    append_method(frame, channel, method);
    out.append(frame);
  }
  bool takes_more() const {
    return !deliver.empty() && out.size() < kLimitRead &&
           (prefetch == 0 || delivered - acknowledged < prefetch);
  }
};

// Of the frames of a message's content that stand first; 0: they are not all there.
std::size_t content_size(std::string_view bytes) {
  amqp::FrameRead read = amqp::read_frame(bytes, kLimitFrame);
  if (read.frame.payload.size() < 12) return 0;
  std::size_t size = read.consumed;
  for (auto missing = amqp::wire::load<std::uint64_t>(read.frame.payload.data() + 4);
       missing != 0;) {
    read = amqp::read_frame(bytes.substr(size), kLimitFrame);
    if (read.status != amqp::FrameStatus::kFrame) return 0;
    missing -= std::min<std::uint64_t>(missing, read.size);
    size += read.consumed;
  }
  return size;
}

class Limit {
 public:
  // Without `copies` a message is committed as soon as it has been read.
  Limit(int listener, LimitCopies* copies, std::optional<TlsContext> tls, bool fans_out)
      : listener_(listener), copies_(copies), tls_(std::move(tls)), fans_out_(fans_out) {
    watch(listener);
    if (copies) events_.add(copies->news(), EPOLLIN | EPOLLET, kNews);
  }

  void turn() {
    constexpr std::uint64_t kPause = 100'000'000;  // nanoseconds
    for (const epoll_event& event : events_.wait(kPause)) {
      const auto fd = static_cast<int>(event.data.u64);
      if (event.events == EPOLLOUT || event.data.u64 == kNews) continue;
      fd == listener_ ? accept() : read(fd);
    }
    if (copies_) copies_->submit();
    committed_ = copies_ ? copies_->committed() : appended_;
    std::uint64_t needed = appended_;
    for (auto& [fd, client] : clients_) {
      if (client.deliver.empty()) continue;
      serve(fd, client);
      needed = std::min(needed, client.next);
    }
    fifo_.drop(needed - std::min(needed, front()));
    for (auto& [fd, client] : clients_) {
      if (client.deliver.empty()) write(fd, client);
    }
  }

 private:
  static constexpr std::uint64_t kNews = UINT64_MAX;

  std::uint64_t front() const { return appended_ - fifo_.size(); }
  bool can_deliver(const LimitClient& client) const {
    return std::max(client.next, front()) < committed_ && client.takes_more();
  }

  void watch(int fd) { events_.add(fd, EPOLLIN, static_cast<std::uint64_t>(fd)); }

  void accept() {
    const int fd = ::accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK);
    if (fd < 0) return;
    Socket& socket = clients_[fd].socket = Socket(fd);
    if (tls_) socket.use_tls(*tls_);
    watch(fd);
  }

  void read(int fd) {
    LimitClient& client = clients_.at(fd);
    do {
      const ssize_t count = receive(client);
      if (count < 0 && errno == EAGAIN) return;
      if (count <= 0) return void(clients_.erase(fd));
      client.in.grow(static_cast<std::size_t>(count));
      while (const std::size_t taken = take(client, client.in.view())) client.in.drop(taken);
    } while (client.socket.has_pending());
  }

  // A TLS error counts as the end of that client's connection.
  static ssize_t receive(LimitClient& client) {
    try {
      return client.socket.receive(client.in.room(kLimitRead), kLimitRead, MSG_DONTWAIT);
    } catch (const Failure&) {
      return 0;
    }
  }

  // What stands first; its size, or 0 when it is not complete.
  std::size_t take(LimitClient& client, std::string_view bytes) {
    if (bytes.size() < amqp::kProtocolHeader.size()) return 0;
    if (!std::exchange(client.has_begun, true)) {
      client.send(0, amqp::ConnectionStart{0, 9, {}, "PLAIN", "en_US"});
      return amqp::kProtocolHeader.size();
    }
    const amqp::FrameRead first = amqp::read_frame(bytes, kLimitFrame);
    if (first.status != amqp::FrameStatus::kFrame) return 0;
    if (first.size < 4) return first.consumed;
    const auto id = amqp::wire::load<std::uint32_t>(first.frame.payload.data());
    if (id != amqp::BasicPublish::kMethod.id.packed()) {
      answer(client, id, first.frame.payload.substr(4));
      return first.consumed;
    }
    const std::size_t content = content_size(bytes.substr(first.consumed));
    if (content == 0) return 0;
    fifo_.append(bytes.substr(first.consumed, content));
    if (copies_) copies_->append(bytes.substr(first.consumed, content));
    appended_ += content;
    ++client.published;
    return first.consumed + content;
  }

  static void answer(LimitClient& client, std::uint32_t id, std::string_view arguments) {
    switch (id) {
      case amqp::BasicAck::kMethod.id.packed():
        client.acknowledged =
            amqp::decode_arguments<amqp::BasicAck>(arguments).value().delivery_tag;
        return;
      case amqp::BasicQos::kMethod.id.packed():
        client.prefetch = amqp::decode_arguments<amqp::BasicQos>(arguments).value().prefetch_count;
        return client.send(1, amqp::BasicQosOk{});
      case amqp::BasicConsume::kMethod.id.packed():
        if (amqp::decode_arguments<amqp::BasicConsume>(arguments).value().no_ack)
          client.prefetch = 0;
        client.deliver.clear();
        append_method(client.deliver, 1, amqp::BasicDeliver{.consumer_tag = "c"});
        return client.send(1, amqp::BasicConsumeOk{"c"});
      case amqp::ConfirmSelect::kMethod.id.packed():
        client.confirms = true;
        return client.send(1, amqp::ConfirmSelectOk{});
      case amqp::ConnectionStartOk::kMethod.id.packed():
        return client.send(0, amqp::ConnectionTune{1, kLimitFrame, 0});
      case amqp::ConnectionTuneOk::kMethod.id.packed():
      case amqp::ConnectionCloseOk::kMethod.id.packed():
        return;
      case amqp::ConnectionOpen::kMethod.id.packed():
        return client.send(0, amqp::ConnectionOpenOk{});
      case amqp::ConnectionClose::kMethod.id.packed():
        return client.send(0, amqp::ConnectionCloseOk{});
      case amqp::ChannelOpen::kMethod.id.packed():
        return client.send(1, amqp::ChannelOpenOk{});
      case amqp::QueueDeclare::kMethod.id.packed():
        return client.send(1, amqp::QueueDeclareOk{});
      case amqp::QueueDelete::kMethod.id.packed():
        return client.send(1, amqp::QueueDeleteOk{});
      case amqp::QueueBind::kMethod.id.packed():
        return client.send(1, amqp::QueueBindOk{});
      case amqp::ExchangeDeclare::kMethod.id.packed():
        return client.send(1, amqp::ExchangeDeclareOk{});
      case amqp::ExchangeDelete::kMethod.id.packed():
        return client.send(1, amqp::ExchangeDeleteOk{});
      default:
        return client.send(0,
                           amqp::ConnectionClose{540, "NOT_IMPLEMENTED - the limit is one queue"});
    }
  }

  // Consumers whose sockets take everything share one buffer, which stays in the processor's cache.
  void serve(int fd, LimitClient& client) {
    const bool borrows = client.out.size() == 0 && can_deliver(client);
    if (borrows) std::swap(client.out, shared_out_);
    deliver(client);
    write(fd, client);
    if (borrows && client.out.size() == 0) std::swap(client.out, shared_out_);
  }

  void deliver(LimitClient& client) {
    constexpr std::size_t kTagAt =
        amqp::kFrameHeaderSize + 4 + 2;  // behind method and consumer tag
    client.next = std::max(client.next, front());
    while (can_deliver(client)) {
      amqp::wire::store(client.deliver.data() + kTagAt, ++client.delivered);
      client.out.append(client.deliver);
      const std::string_view rest = fifo_.view().substr(client.next - front());
      const std::size_t size = content_size(rest);
      client.out.append(rest.substr(0, size));
      client.next += size;
      if (!fans_out_) fifo_.drop(size);
    }
  }

  void write(int fd, LimitClient& client) {
    if (client.confirms && std::exchange(client.submitted, client.published) != client.published) {
      client.unsent.push_back({client.published, appended_});
    }
    while (!client.unsent.empty() && client.unsent.front().bytes <= committed_) {
      client.send(1, amqp::BasicAck{client.unsent.front().tag, true});
      client.unsent.pop_front();
    }
    if (client.out.size() != 0) {
      const ssize_t count = client.socket.send(client.out.view(), MSG_DONTWAIT);
      client.out.drop(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
    }
    std::uint32_t events = 0;
    if (client.published == 0 || fifo_.size() < kLimitBacklog) events |= EPOLLIN;
    if (client.out.size() != 0 || can_deliver(client)) events |= EPOLLOUT;
    if (std::exchange(client.events, events) != events)
      events_.change(fd, events, static_cast<std::uint64_t>(fd));
  }

  const int listener_;
  LimitCopies* const copies_;
  const std::optional<TlsContext> tls_;
  const bool fans_out_;
  EventQueue events_;
  ByteFifo shared_out_;
  std::map<int, LimitClient> clients_;
  std::uint64_t appended_ = 0, committed_ = 0;  // Bytes of all messages since the start.
  ByteFifo fifo_;                               // the content frames of messages
};

}  // namespace

void serve_limit(const Uri& uri, const LimitOptions& options) {
  if (uri.tls == options.certificate_file.empty()) {
    throw Failure("amqps:// needs --cert and --key, and these options need amqps://");
  }
  raise_descriptor_limit();
  std::optional<TlsContext> tls;
  if (uri.tls) tls = TlsContext::for_server(options.certificate_file, options.key_file);
  static LimitCopies* const copies =
      options.sync_in.empty() ? nullptr : new LimitCopies(options.sync_in, options.copies);
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), on = 1;
  ::setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const sockaddr_in address{AF_INET,
                            htons(static_cast<std::uint16_t>(std::stoi(uri.port))),
                            {htonl(INADDR_LOOPBACK)},
                            {}};
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener, SOMAXCONN) != 0) {
    throw Failure("cannot listen on port {}: {}", uri.port, std::strerror(errno));
  }
  for (Limit limit(listener, copies, tls, options.fans_out);; limit.turn()) throw_if_interrupted();
}

}  // namespace bench
