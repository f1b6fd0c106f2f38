#include "broker/model/message/parcel.h"

#include <algorithm>

#include "broker/model/message/stored_message.h"

namespace coney {
namespace {

constexpr std::size_t kFirstChunk = 1024, kLargestChunk = std::size_t{48} << 10;
constexpr std::size_t kSharedFrom = std::size_t{8} << 10;

}  // namespace

void ParcelWriter::share(const Payload& bytes) {
  if (bytes->size() < kSharedFrom) return copy(*bytes);
  close_piece();
  pieces_.push_back(bytes);
  closed_ += bytes->size();
}

void ParcelWriter::message(const MessageRef& message) {
  const StoredMessage stored(*message);
  number(stored.prefix().size() + stored.data().size());
  copy(stored.prefix());
  if (stored.data().size() < kSharedFrom) return copy(stored.data());
  share({std::make_shared<MessageRef>(message), stored.data()});
}

void ParcelWriter::begin_chunk(std::size_t count) {
  close_piece();
  const std::size_t bytes = std::max(count, std::clamp(8 * closed_, kFirstChunk, kLargestChunk));
  chunk_ = std::make_unique_for_overwrite<char[]>(bytes);
  begin_ = next_ = chunk_.get();
  end_ = begin_ + bytes;
}

void ParcelWriter::close_piece() {
  if (next_ == begin_) return;
  closed_ = size();
  pieces_.emplace_back(chunk_, std::string_view(begin_, next_));
  begin_ = next_;
}

Parcel ParcelWriter::take() {
  close_piece();
  return std::exchange(*this, {}).pieces_;
}

std::string ParcelWriter::take_joined() {
  std::string all;
  all.reserve(size());
  for (const Payload& piece : take()) all += *piece;
  return all;
}

}  // namespace coney
