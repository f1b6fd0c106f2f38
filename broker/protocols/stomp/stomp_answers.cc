#include "broker/protocols/stomp/stomp_answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>

#include "broker/topology/definitions/argument_json.h"
#include "protocols/limits.h"

namespace coney {

void StompAnswers::begin(const stomp::Frame& frame) {
  receipt_ = frame.find("receipt");
}

void StompAnswers::accept_when_confirmed(PublishSequence since) {
  if (receipt_) add({since, published_, std::move(*receipt_)});
  receipt_.reset();
}

void StompAnswers::refuse(const stomp::Error& error) {
  std::vector<stomp::Header> further;
  if (receipt_) further.push_back({"receipt-id", *receipt_});
  add({published_, published_, {}, stomp::encode_error(error, further)});
  receipt_.reset();
}

void StompAnswers::close(const stomp::Error& error) {
  connection_.fail(0, to_protocol_error(error));
}

void StompAnswers::add(Answer answer) {
  if (waiting_.empty() && answer.last <= settled_) return send(answer);
  waiting_bytes_ += answer.size();
  waiting_.push_back(std::move(answer));
}

void StompAnswers::confirm(PublishSequence sequence, bool multiple, bool accepted) {
  assert(sequence <= published_ && (accepted || !multiple));
  if (!accepted) refused_.insert(sequence);
  if (multiple || sequence == settled_ + 1) {
    settled_ = std::max(settled_, sequence);
  } else {
    settled_early_.insert(sequence);
  }
  while (!settled_early_.empty() && *settled_early_.begin() <= settled_ + 1)
    settled_ = std::max(settled_, settled_early_.extract(settled_early_.begin()).value());
  for (; !waiting_.empty() && waiting_.front().last <= settled_; waiting_.pop_front()) {
    waiting_bytes_ -= waiting_.front().size();
    send(waiting_.front());
  }
}

void StompAnswers::send(const Answer& answer) {
  if (!answer.error.empty()) return write(answer.error);
  while (!refused_.empty() && *refused_.begin() <= answer.last)
    last_refused_ = refused_.extract(refused_.begin()).value();
  if (last_refused_ > answer.since) {
    return write(stomp::encode_error(
        {"Message rejected", "A queue has not taken the message. It may be full or unreachable.\n"},
        {{"receipt-id", answer.receipt}}));
  }
  thread_local std::string frame;
  frame = "RECEIPT\nreceipt-id:";
  stomp::append_escaped(frame, answer.receipt);
  write(frame.append("\n\n").append(stomp::kFrameEnd));
}

void StompAnswers::write(std::string_view frame) {
  connection_.output().append(as_configured(frame, config_));
  connection_.output_changed();
}

bool StompAnswers::is_full() const {
  return waiting_bytes_ > limit::kUnreadAnswers;
}

// ---- errors ----

ProtocolError to_protocol_error(const stomp::Error& error) {
  ProtocolError converted =
      connection_error(ReplyCode::kCommandInvalid, error.message + ": " + error.detail);
  converted.own_name = error.message;
  return converted;
}

stomp::Error to_stomp_error(const ProtocolError& error) {
  if (!error.own_name.empty())
    return {error.own_name, error.text.substr(error.own_name.size() + 2)};
  std::string detail = whole_reply_text(error);
  std::string name = detail.substr(0, detail.find(' '));
  for (char& letter : name) letter = letter == '_' ? letter : static_cast<char>(letter - 'A' + 'a');
  return {std::move(name), std::move(detail)};
}

stomp::Error missing_stomp_header(const stomp::Frame& frame, std::string_view header) {
  return {fmt::format("Missing {}", header),
          fmt::format("\"{}\" must include a '{}' header\n", frame.name, header)};
}

stomp::Error malformed_stomp_header(std::string_view header, std::string_view wanted) {
  return {"Processing error", fmt::format("The header '{}' must be {}.\n", header, wanted)};
}

std::string shown_in_stomp_error(std::string_view text) {
  constexpr std::size_t kLongest = 255;
  return json_text(text.substr(0, kLongest));
}

}  // namespace coney
