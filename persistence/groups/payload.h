#pragma once
// Immutable shared bytes, so that an entry is encoded or received once and then used for the log,
// the links and the queue. It behaves like a pointer to a string_view. Any thread.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace coney {

class Payload {
 public:
  Payload() = default;
  Payload(std::nullptr_t) {}
  Payload(std::shared_ptr<const std::string> text)
      : bytes_(text ? std::string_view(*text) : std::string_view()), owner_(std::move(text)) {}
  // REQUIRES: `owner` keeps the bytes alive.
  Payload(std::shared_ptr<const void> owner, std::string_view bytes)
      : bytes_(bytes), owner_(std::move(owner)) {}
  static Payload of(std::string text) {
    return std::make_shared<const std::string>(std::move(text));
  }

  explicit operator bool() const { return owner_ != nullptr; }
  bool operator==(std::nullptr_t) const { return !owner_; }
  std::string_view operator*() const { return bytes_; }
  const std::string_view* operator->() const { return &bytes_; }
  const std::shared_ptr<const void>& owner() const { return owner_; }

  // Returns a part of the payload. A small part is copied, so that it does not keep the rest alive.
  Payload part(std::string_view bytes) const {
    return bytes.size() >= bytes_.size() / 4 ? Payload(owner_, bytes) : of(std::string(bytes));
  }

 private:
  std::string_view bytes_;
  std::shared_ptr<const void> owner_;
};

}  // namespace coney
