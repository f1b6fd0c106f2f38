#pragma once
// A published message: one immutable allocation that every queue, delivery and shard shares by an
// intrusive count. It holds the bytes in the form in which they leave again: exchange and routing
// key as two short strings, the payload of the content header frame, the body. Behind them stands
// a trailer, which nobody receives: the keys of BCC, by which a message that dies is routed again,
// or the fields of another protocol. A message may also borrow these bytes from the chunk that it
// was read in.

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

namespace coney {

struct FileOrigin;  // persistence/file/file_origin.h

class Message {
 public:
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  // "exchange" and "routing key" as encoded in basic.deliver, get-ok and return.
  std::string_view routing() const { return {data(), routing_size_}; }
  std::string_view exchange() const { return {data() + 1, static_cast<unsigned char>(data()[0])}; }
  std::string_view routing_key() const {
    std::size_t at = 1 + static_cast<unsigned char>(data()[0]);
    return {data() + at + 1, static_cast<unsigned char>(data()[at])};
  }
  // Payload of the content header frame: class, weight, body size, property flags, properties.
  std::string_view header() const { return {data() + routing_size_, header_size_}; }
  std::string_view body() const { return {data() + routing_size_ + header_size_, body_size_}; }
  // The values of the header BCC, an encoded array without its length, or a protocol's fields. Most
  // messages have none.
  std::string_view trailer() const {
    return {data() + routing_size_ + header_size_ + body_size_, blind_size_};
  }
  // What stands in front of the body.
  std::string_view envelope() const { return {data(), std::size_t{routing_size_} + header_size_}; }
  // All of the above, back to back.
  std::string_view bytes() const { return {data(), size() - sizeof *this}; }
  // Bytes of memory that the message takes.
  std::size_t size() const {
    return sizeof *this + routing_size_ + header_size_ + body_size_ + blind_size_;
  }
  // Is null unless the message borrows its bytes.
  const FileOrigin* origin() const { return borrows_ ? loan()->owner.get() : nullptr; }
  bool persistent() const { return persistent_; }  // delivery_mode 2
  // Its header x-death is the broker's: it was dead-lettered since a client published it.
  bool has_died() const { return life_ != Life::kAsPublished; }
  // A dead letter that was given one routing key in place of all: those of its header CC count no
  // more.
  bool has_one_key() const { return life_ == Life::kDiedWithNewKey; }

 private:
  friend class MessageRef;
  friend class MessageBuilder;
  enum class Life : std::uint8_t { kAsPublished, kDied, kDiedWithNewKey };
  Message() = default;

  // Takes the place of the bytes.
  struct Loan {
    const char* data;
    std::shared_ptr<const FileOrigin> owner;
  };

  char* own_data() { return reinterpret_cast<char*>(this + 1); }
  const Loan* loan() const { return reinterpret_cast<const Loan*>(this + 1); }
  const char* data() const {
    if (borrows_) [[unlikely]]
      return loan()->data;
    return reinterpret_cast<const char*>(this + 1);
  }
  void end_loan();

  std::atomic<std::uint32_t> references_{1};
  std::uint32_t header_size_ = 0;
  std::uint32_t blind_size_ = 0;
  std::uint16_t routing_size_ = 0;
  bool persistent_ : 1 = false;
  bool borrows_ : 1 = false;
  Life life_ = Life::kAsPublished;
  std::uint64_t body_size_ = 0;
};

// Shared ownership of a message, from any shard.
class MessageRef {
 public:
  MessageRef() = default;
  MessageRef(const MessageRef& other) : message_(other.message_) {
    if (message_) message_->references_.fetch_add(1, std::memory_order_relaxed);
  }
  MessageRef(MessageRef&& other) noexcept : message_(std::exchange(other.message_, nullptr)) {}
  MessageRef& operator=(MessageRef other) noexcept {
    std::swap(message_, other.message_);
    return *this;
  }
  ~MessageRef() {
    if (message_) release();  // mostly it was moved away
  }

  const Message* operator->() const { return message_; }
  const Message& operator*() const { return *message_; }
  explicit operator bool() const { return message_ != nullptr; }
  void reset() {
    if (message_) release();
    message_ = nullptr;
  }

 private:
  friend class MessageBuilder;
  explicit MessageRef(Message* message) : message_(message) {}

  void release() {
    // The last holder needs no locked instruction.
    if (message_->references_.load(std::memory_order_acquire) == 1 ||
        message_->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      if (message_->borrows_) [[unlikely]]
        message_->end_loan();
      std::free(message_);
    }
  }

  Message* message_ = nullptr;
};

// Fills a message while its content arrives. REQUIRES: exactly `body_size` bytes are appended
// before finish().
class MessageBuilder {
 public:
  MessageBuilder() = default;
  // `header` is the payload of the content header frame. Memory is taken for the whole body at
  // once, so the caller has checked its size.
  MessageBuilder(std::string_view exchange, std::string_view routing_key, std::string_view header,
                 std::uint64_t body_size, bool persistent, std::string_view blind_copies = {});
  // A whole one, from what Message::bytes() has. REQUIRES: they are divided as `sizes` says.
  struct Sizes {
    std::uint64_t routing, header, body;
  };
  MessageBuilder(std::string_view bytes, const Sizes& sizes, bool persistent);

  // The same without a copy. `owner` keeps the bytes alive and unchanged.
  static MessageRef borrowing(std::shared_ptr<const FileOrigin> owner, std::string_view bytes,
                              const Sizes& sizes, bool persistent);

  // Takes the place of a message whose bytes are only on disk. Nothing but the size of its body and
  // persistent() may be read.
  static MessageRef stand_in_for(const Message& other) {
    MessageBuilder builder;
    new (builder.allocate({0, 0, other.body_size_}, 0, other.persistent_, true))
        Message::Loan{nullptr, {}};
    return builder.finish();
  }

  // Another one that differs in the bytes of its body alone.
  // REQUIRES: they are as many; it is as published, and has no blind copies.
  static MessageRef like(const Message& other, std::string_view body);

  bool active() const { return static_cast<bool>(message_); }
  std::uint64_t missing() const { return missing_; }
  void append(std::string_view body_part);
  void mark_died(bool has_one_key);
  // For a field of the trailer that depends on the body.
  const Message& unfinished() const { return *message_; }
  char* end_of_trailer() { return message_.message_->own_data() + message_->bytes().size(); }
  MessageRef finish() { return std::move(message_); }
  void abandon() { message_.reset(); }

 private:
  char* allocate(const Sizes& sizes, std::size_t blind_size, bool persistent, bool borrows = false);

  MessageRef message_;
  std::uint64_t missing_ = 0;
};

}  // namespace coney
