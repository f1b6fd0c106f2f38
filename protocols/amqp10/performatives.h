#pragma once
// The bodies of the frames of AMQP 1.0 (sections 2.7 and 5.3.3). See composite.h.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/amqp10/composite.h"
#include "protocols/amqp10/error.h"

namespace amqp10 {

// The role of the peer that sends an attach or a disposition.
inline constexpr bool kSender = false, kReceiver = true;
// How a sender settles.
inline constexpr std::uint8_t kSendsUnsettled = 0, kSendsSettled = 1, kSendsMixed = 2;
// Whether a receiver settles before or after the sender.
inline constexpr std::uint8_t kSettlesFirst = 0, kSettlesSecond = 1;

struct Open {
  static constexpr Descriptor kDescriptor{0x10, "amqp:open:list"};
  std::string_view container_id{};
  std::optional<std::string_view> hostname{};
  std::uint32_t max_frame_size = UINT32_MAX;
  std::uint16_t channel_max = UINT16_MAX;
  std::optional<std::uint32_t> idle_time_out{};  // Milliseconds.
  Symbols outgoing_locales{};
  Symbols incoming_locales{};
  Symbols offered_capabilities{};
  Symbols desired_capabilities{};
  Value properties{};

  static void fields(auto& self, auto& field) {
    field.mandatory().string(self.container_id);
    field.string(self.hostname);
    field(self.max_frame_size);
    field(self.channel_max);
    field(self.idle_time_out);
    field(self.outgoing_locales);
    field(self.incoming_locales);
    field(self.offered_capabilities);
    field(self.desired_capabilities);
    field(self.properties);
  }
};

struct Begin {
  static constexpr Descriptor kDescriptor{0x11, "amqp:begin:list"};
  std::optional<std::uint16_t> remote_channel{};
  std::uint32_t next_outgoing_id = 0;
  std::uint32_t incoming_window = 0;
  std::uint32_t outgoing_window = 0;
  std::uint32_t handle_max = UINT32_MAX;
  Symbols offered_capabilities{};
  Symbols desired_capabilities{};
  Value properties{};

  static void fields(auto& self, auto& field) {
    field(self.remote_channel);
    field.mandatory()(self.next_outgoing_id);
    field.mandatory()(self.incoming_window);
    field.mandatory()(self.outgoing_window);
    field(self.handle_max);
    field(self.offered_capabilities);
    field(self.desired_capabilities);
    field(self.properties);
  }
};

struct Attach {
  static constexpr Descriptor kDescriptor{0x12, "amqp:attach:list"};
  std::string_view name{};
  std::uint32_t handle = 0;
  bool role = kSender;
  std::uint8_t snd_settle_mode = kSendsMixed;
  std::uint8_t rcv_settle_mode = kSettlesFirst;
  Value source{};  // See terminus.h.
  Value target{};
  Value unsettled{};
  std::optional<bool> incomplete_unsettled{};
  std::optional<std::uint32_t> initial_delivery_count{};
  std::optional<std::uint64_t> max_message_size{};
  Symbols offered_capabilities{};
  Symbols desired_capabilities{};
  Value properties{};

  static void fields(auto& self, auto& field) {
    field.mandatory().string(self.name);
    field.mandatory()(self.handle);
    field.mandatory()(self.role);
    field(self.snd_settle_mode);
    field(self.rcv_settle_mode);
    field(self.source);
    field(self.target);
    field(self.unsettled);
    field(self.incomplete_unsettled);
    field(self.initial_delivery_count);
    field(self.max_message_size);
    field(self.offered_capabilities);
    field(self.desired_capabilities);
    field(self.properties);
  }
};

struct Flow {
  static constexpr Descriptor kDescriptor{0x13, "amqp:flow:list"};
  std::optional<std::uint32_t> next_incoming_id{};
  std::uint32_t incoming_window = 0;
  std::uint32_t next_outgoing_id = 0;
  std::uint32_t outgoing_window = 0;
  std::optional<std::uint32_t> handle{};
  std::optional<std::uint32_t> delivery_count{};
  std::optional<std::uint32_t> link_credit{};
  std::optional<std::uint32_t> available{};
  std::optional<bool> drain{};
  std::optional<bool> echo{};
  Value properties{};

  static void fields(auto& self, auto& field) {
    field(self.next_incoming_id);
    field.mandatory()(self.incoming_window);
    field.mandatory()(self.next_outgoing_id);
    field.mandatory()(self.outgoing_window);
    field(self.handle);
    field(self.delivery_count);
    field(self.link_credit);
    field(self.available);
    field(self.drain);
    field(self.echo);
    field(self.properties);
  }
};

// The field `batchable` is only a hint, and is left out here and in Disposition.
struct Transfer {
  static constexpr Descriptor kDescriptor{0x14, "amqp:transfer:list"};
  std::uint32_t handle = 0;
  std::optional<std::uint32_t> delivery_id{};
  std::optional<std::string_view> delivery_tag{};
  std::optional<std::uint32_t> message_format{};
  std::optional<bool> settled{};
  std::optional<bool> more{};
  std::optional<std::uint8_t> rcv_settle_mode{};
  Value state{};
  std::optional<bool> resume{};
  std::optional<bool> aborted{};

  static void fields(auto& self, auto& field) {
    field.mandatory()(self.handle);
    field(self.delivery_id);
    field.binary(self.delivery_tag);
    field(self.message_format);
    field(self.settled);
    field(self.more);
    field(self.rcv_settle_mode);
    field(self.state);
    field(self.resume);
    field(self.aborted);
  }
};

struct Disposition {
  static constexpr Descriptor kDescriptor{0x15, "amqp:disposition:list"};
  bool role = kSender;
  std::uint32_t first = 0;
  std::optional<std::uint32_t> last{};
  bool settled = false;
  Value state{};  // See outcome.h.

  static void fields(auto& self, auto& field) {
    field.mandatory()(self.role);
    field.mandatory()(self.first);
    field(self.last);
    field(self.settled);
    field(self.state);
  }
};

struct Detach {
  static constexpr Descriptor kDescriptor{0x16, "amqp:detach:list"};
  std::uint32_t handle = 0;
  bool closed = false;
  std::optional<Error> error{};

  static void fields(auto& self, auto& field) {
    field.mandatory()(self.handle);
    field(self.closed);
    field(self.error);
  }
};

struct End {
  static constexpr Descriptor kDescriptor{0x17, "amqp:end:list"};
  std::optional<Error> error{};

  static void fields(auto& self, auto& field) { field(self.error); }
};

struct Close {
  static constexpr Descriptor kDescriptor{0x18, "amqp:close:list"};
  std::optional<Error> error{};

  static void fields(auto& self, auto& field) { field(self.error); }
};

// ---- SASL ----

inline constexpr std::uint8_t kSaslOk = 0, kSaslRefused = 1;

struct SaslMechanisms {
  static constexpr Descriptor kDescriptor{0x40, "amqp:sasl-mechanisms:list"};
  Symbols mechanisms{};

  static void fields(auto& self, auto& field) { field(self.mechanisms); }
};

struct SaslInit {
  static constexpr Descriptor kDescriptor{0x41, "amqp:sasl-init:list"};
  std::string_view mechanism{};
  std::optional<std::string_view> initial_response{};
  std::optional<std::string_view> hostname{};

  static void fields(auto& self, auto& field) {
    field.mandatory().symbol(self.mechanism);
    field.binary(self.initial_response);
    field.string(self.hostname);
  }
};

struct SaslChallenge {
  static constexpr Descriptor kDescriptor{0x42, "amqp:sasl-challenge:list"};
  std::string_view challenge{};

  static void fields(auto& self, auto& field) { field.mandatory().binary(self.challenge); }
};

struct SaslResponse {
  static constexpr Descriptor kDescriptor{0x43, "amqp:sasl-response:list"};
  std::string_view response{};

  static void fields(auto& self, auto& field) { field.mandatory().binary(self.response); }
};

struct SaslOutcome {
  static constexpr Descriptor kDescriptor{0x44, "amqp:sasl-outcome:list"};
  std::uint8_t code = 0;
  std::optional<std::string_view> additional_data{};

  static void fields(auto& self, auto& field) {
    field.mandatory()(self.code);
    field.binary(self.additional_data);
  }
};

}  // namespace amqp10
