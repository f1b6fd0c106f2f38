#include "protocols/stomp/frame_reader.h"

#include <algorithm>
#include <cassert>

namespace stomp {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;

std::string_view line_between(std::string_view head, std::size_t begin, std::size_t end) {
  std::string_view line(head.data() + begin, end - begin);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

// Returns what a backslash and this letter stand for, or NUL if they are no escape.
char escaped_by(char letter) {
  constexpr std::string_view kLetters = "nrc\\", kMeanings = "\n\r:\\";
  const std::size_t at = kLetters.find(letter);
  return at == kNowhere ? '\0' : kMeanings[at];
}

}  // namespace

std::string_view to_string(FrameFault fault) {
  switch (fault) {
    case FrameFault::kTooLarge:
      return "The frame is too large.";
    case FrameFault::kTooManyHeaders:
      return "The frame has too many headers.";
    case FrameFault::kHeaderWithoutColon:
      return "A header has no colon.";
    case FrameFault::kUnknownEscape:
      return "A header has an unknown escape sequence.";
    case FrameFault::kNulInHeaders:
      return "The frame ends before the empty line that follows its headers.";
    case FrameFault::kBadContentLength:
      return "The header content-length is not a number.";
    case FrameFault::kBodyTooLong:
      return "The body is longer than its content-length.";
  }
  return "";
}

std::size_t padding_size(std::string_view bytes) {
  const auto is_padding = [](char byte) { return byte == '\n' || byte == '\r' || byte == '\0'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(bytes, is_padding) - bytes.begin());
}

// ---- where the frame ends ----

// Bytes beyond the limit are not looked at, so the result does not depend on how many have come.
FrameReader::Result FrameReader::read(std::string_view bytes) {
  assert(padding_size(bytes) == 0 && progress_.searched <= bytes.size());
  Result result = advance(bytes.substr(0, max_size_));
  if (result.size == 0 && !result.fault && bytes.size() >= max_size_)
    result.fault = FrameFault::kTooLarge;
  if (result.size != 0 || result.fault) progress_ = {};
  return result;
}

FrameReader::Result FrameReader::advance(std::string_view bytes) {
  const bool had_head = progress_.head_size != 0;
  if (!had_head) {
    if (const auto fault = find_head(bytes); fault || progress_.head_size == 0) return {0, fault};
    if (const auto fault = parse_head(bytes.substr(0, progress_.head_size))) return {0, fault};
    if (const auto fault = take_content_length()) return {0, fault};
  }
  const Result result = find_end(bytes);
  if (result.size == 0) return result;
  if (had_head) parse_head(bytes.substr(0, progress_.head_size));  // The bytes may have moved.
  frame_.body = bytes.substr(progress_.head_size, result.size - progress_.head_size - 1);
  return result;
}

FrameReader::MaybeFault FrameReader::find_head(std::string_view bytes) {
  const std::size_t from = progress_.searched;
  if (from == 0) line_ends_.clear();
  std::size_t at = from;
  while (at != bytes.size() && progress_.head_size == 0 &&
         line_ends_.size() <= kMostHeaderLines + 1) {
    const std::size_t line_end = bytes.find('\n', at);
    at = line_end == kNowhere ? bytes.size() : line_end + 1;
    if (line_end == kNowhere) break;
    const std::string_view before = bytes.substr(0, line_end);
    if (before.ends_with('\n') || before.ends_with("\n\r")) {
      progress_.head_size = at;
    } else {
      line_ends_.push_back(line_end);
    }
  }
  progress_.searched = at;
  if (bytes.substr(0, at).find('\0', from) != kNowhere) return FrameFault::kNulInHeaders;
  if (line_ends_.size() > kMostHeaderLines + 1) return FrameFault::kTooManyHeaders;
  return std::nullopt;
}

FrameReader::MaybeFault FrameReader::take_content_length() {
  // Some clients acknowledge with all the headers of the message, its length included.
  if (frame_.command == Command::kAck || frame_.command == Command::kNack) return std::nullopt;
  const auto text = frame_.find("content-length");
  if (!text) return std::nullopt;
  progress_.body_size = parse_number<std::size_t>(*text);
  if (!progress_.body_size) return FrameFault::kBadContentLength;
  if (*progress_.body_size >= max_size_ - progress_.head_size) return FrameFault::kTooLarge;
  return std::nullopt;
}

FrameReader::Result FrameReader::find_end(std::string_view bytes) {
  if (!progress_.body_size) {
    const std::size_t end = bytes.find('\0', progress_.searched);
    progress_.searched = bytes.size();
    return {end == kNowhere ? 0 : end + 1};
  }
  const std::size_t end = progress_.head_size + *progress_.body_size;
  if (end >= bytes.size()) return {};
  return bytes[end] == '\0' ? Result{end + 1} : Result{0, FrameFault::kBodyTooLong};
}

// ---- the command and the headers ----

FrameReader::MaybeFault FrameReader::parse_head(std::string_view head) {
  constexpr std::size_t kKeptCapacity = 4096;
  const bool has_escapes = head.find('\\') != kNowhere;
  if (unescaped_.capacity() > kKeptCapacity) std::string().swap(unescaped_);
  unescaped_.clear();
  if (has_escapes) unescaped_.reserve(head.size());  // So that no view moves.
  frame_.headers.clear();
  name_bits_ = 0;
  frame_.name = line_between(head, 0, line_ends_.front());
  frame_.command = command_named(frame_.name);
  for (std::size_t at = 1; at != line_ends_.size(); ++at) {
    const std::string_view line = line_between(head, line_ends_[at - 1] + 1, line_ends_[at]);
    if (const auto fault = add_header(line, has_escapes)) return fault;
  }
  const bool is_connect = frame_.command == Command::kConnect;
  if (is_connect ? !frame_.find("accept-version") : version_ == Version::k10) trim_values();
  return std::nullopt;
}

FrameReader::MaybeFault FrameReader::add_header(std::string_view line, bool has_escapes) {
  const std::size_t colon = line.find(':');
  if (colon == kNowhere) return FrameFault::kHeaderWithoutColon;
  Header header{line.substr(0, colon), line.substr(colon + 1)};
  if (has_escapes && !(unescape(header.name) && unescape(header.value)))
    return FrameFault::kUnknownEscape;
  const std::uint64_t bit = std::uint64_t{1} << hash_of_name(header.name);
  if ((name_bits_ & bit) != 0 && frame_.find(header.name))
    return std::nullopt;  // The first value counts.
  name_bits_ |= bit;
  if (frame_.headers.size() == kMostHeaders) return FrameFault::kTooManyHeaders;
  frame_.headers.push_back(header);
  return std::nullopt;
}

// Returns false for an unknown escape.
bool FrameReader::unescape(std::string_view& text) {
  if (text.find('\\') == kNowhere) return true;
  const bool is_strict = version_ != Version::k10 && frame_.command != Command::kConnect;
  const std::size_t begin = unescaped_.size();
  for (std::size_t at = 0; at != text.size(); ++at) {
    const bool is_backslash = text[at] == '\\';
    const char meaning = is_backslash && at + 1 != text.size() ? escaped_by(text[at + 1]) : '\0';
    if (is_backslash && meaning == '\0' && is_strict) return false;
    unescaped_ += meaning == '\0' ? text[at] : meaning;
    if (meaning != '\0') ++at;
  }
  text = std::string_view(unescaped_).substr(begin);
  return true;
}

// The examples of STOMP 1.0 have a space behind each colon.
void FrameReader::trim_values() {
  for (Header& header : frame_.headers)
    header.value.remove_prefix(std::min(header.value.find_first_not_of(' '), header.value.size()));
}

}  // namespace stomp
