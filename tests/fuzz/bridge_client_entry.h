#pragma once
// Everything that a server sends to a shovel's client of AMQP 1.0.

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "broker/bridge/amqp10_client.h"
#include "broker/bridge/amqp10_payload.h"
#include "protocols/amqp10/sections.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

// Uses the client as a bridge does, and checks what comes out of it.
class ClientDriver final : private SessionListener {
 public:
  ClientDriver(bool role, bool is_settled, bool edits)
      : role_(role),
        client_({.user = "user", .password = "secret", .host = "host"}, "fuzz",
                {role, "/queues/q", "container", "link", is_settled, true}, *this) {
    if (!edits) return;
    const amqp::Table texts{{"subject", amqp::Value::text("s")}};
    editor_.set_properties(texts);
    editor_.set_application_properties(texts);
    editor_.set_annotations(texts);
  }

  void take(std::string_view piece) {
    unparsed_ += piece;
    unparsed_.erase(0, client_.receive(unparsed_));
    if (client_.is_open() && role_ == amqp10::kReceiver) {
      if (delivered_ > 1) client_.acknowledge(delivered_ - 1, delivered_ % 2 == 0);
      client_.consume({.prefetch = 4}, UINT64_MAX);
    }
    while (published_ < 8 && client_.may_publish())
      client_.publish({}, *carry_payload(std::string(++published_ * 200, 'm')));
    client_.end_turn();
  }

  void finish() {
    client_.close();
    check_output(client_.output());
    const std::string text = client_.error() + client_.refusal();
    check(amqp::is_utf8(text) && text.find('\n') == std::string::npos, "a reason is one line");
  }

 private:
  static constexpr auto check = amqp::fuzz::check;

  static void check_output(std::string_view output) {
    while (!output.empty()) {
      const amqp10::FrameRead read = amqp10::read_frame(output, UINT16_MAX);
      const bool is_header = output.starts_with("AMQP");
      check(is_header || amqp10::split_body(read.frame.body), "the client writes whole frames");
      output.remove_prefix(is_header ? amqp10::kSaslHeader.size() : read.size);
    }
  }

  void on_delivery(DeliveryTag tag, bool /*redelivered*/, MessageRef message) override {
    check(tag == 0 || tag == ++delivered_, "the tags count from 1");
    const MessageRef edited = editor_.edit(std::move(message));
    amqp10::Sections sections;
    check(!amqp10::split_message(edited->body(), sections), "an edited message is well-formed");
    for (amqp10::Items all = sections.message_annotations.items(); all.left() != 0; all.next())
      check(all.next().data().starts_with("x-"), "RabbitMQ permits each annotation");
  }

  void on_confirm(PublishSequence sequence, bool /*multiple*/, bool /*accepted*/) override {
    check(sequence != 0 && sequence <= published_, "only what was published is confirmed");
    check(confirmed_.insert(sequence).second, "a message has one outcome");
  }

  const bool role_;
  Amqp10Client client_;
  PayloadEditor editor_{PayloadEditor::MissingBody::kNullValue};
  std::string unparsed_;
  DeliveryTag delivered_ = 0;
  PublishSequence published_ = 0;
  std::set<PublishSequence> confirmed_;
};

// The first byte chooses the role, the settlement and the edits, and the second is the size of the
// pieces.
inline void bridge_client(std::string_view input) {
  if (input.size() < 2) return;
  ClientDriver driver((input[0] & 1) != 0, (input[0] & 2) != 0, (input[0] & 4) != 0);
  const std::size_t piece = static_cast<unsigned char>(input[1]) + std::size_t{1};
  for (std::size_t at = 2; at < input.size(); at += piece) driver.take(input.substr(at, piece));
  driver.finish();
}

}  // namespace coney::fuzz
