#pragma once
#include <array>
#include <string>
#include <string_view>

#include "broker/cluster/connection_counts.h"
#include "broker/cluster/join_messages.h"
#include "broker/cluster/link_proof.h"
#include "broker/cluster/newer_nodes.h"
#include "broker/cluster/tunnels.h"
#include "broker/queue/wire/call_coding.h"
#include "broker/replication/group_coding.h"
#include "broker/shard/peer_mail.h"
#include "persistence/groups/queue_operations.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {
namespace link_parts {

inline std::string_view bytes_of(const std::string& bytes) {
  return bytes;
}
inline std::string_view bytes_of(const Payload& bytes) {
  return *bytes;
}

// What was read can be written, and is read again as the same.
template <typename Decode, typename Encode>
void round_trip(std::string_view input, Decode decode, Encode encode) {
  auto read = decode(input);
  if (!read) return;
  const auto written = encode(std::move(*read));
  auto again = decode(bytes_of(written));
  amqp::fuzz::check(again.has_value(), "what is written can be read");
  amqp::fuzz::check(bytes_of(encode(std::move(*again))) == bytes_of(written), "and is the same");
}

// For messages with ages, which are written anew from the clock.
template <typename Decode, typename Encode>
void read_again(std::string_view input, Decode decode, Encode encode) {
  auto read = decode(input);
  if (!read) return;
  amqp::fuzz::check(decode(bytes_of(encode(std::move(*read)))).has_value(),
                    "what is written can be read");
}

inline void greeting(std::string_view input) {
  const auto read = decode_greeting(input);
  if (!read) return;
  const auto again = decode_greeting(encode_greeting(*read));
  amqp::fuzz::check(again && again->member == read->member && again->version == read->version,
                    "a greeting is read again as the same");
}

inline void enrolment(std::string_view input) {
  const auto write = [](const auto& message) { return encode(message); };
  round_trip(input, decode_join_request, write);
  round_trip(input, decode_join_answer, write);
  round_trip(input, decode_node_list, encode_node_list);
}

inline void counts(std::string_view input) {
  read_again(input, decode_counts, encode_counts);
}

inline void raft(std::string_view input) {
  round_trip(input, decode_raft_message, encode_raft_message);
}

inline void group(std::string_view input) {
  const auto read = [](std::string_view bytes) {
    const Payload whole = Payload::of(std::string(bytes));
    return decode_group_message(*whole, whole);
  };
  round_trip(input, read, [](const GroupMessage& message) {
    ParcelWriter bytes;
    write_group_message(bytes, message);
    return bytes.take_joined();
  });
}

inline void mail(std::string_view input) {
  SharedMessagesReader shared;
  shared.receive(std::string(kSharedMessagesMark) + '\0' + '\4');
  if (input.starts_with(std::string(kSharedMessagesMark) + '\1')) shared.receive(input);
  PeerReader reader(input, NodeNumber{1}, shared.messages().get());
  PeerMail next;
  while (read_peer_mail(reader, next)) {
    if (const auto* for_group = std::get_if<GroupMail>(&next)) group(for_group->message);
  }
}

inline void calls(std::string_view input) {
  round_trip(input, decode_call, [](const ProxyCall& call) {
    return std::visit([](const auto& each) { return encode_call(each); }, call);
  });
  read_again(input, decode_answer, encode_answer);
  read_again(input, decode_slice, encode_slice);
  read_again(input, decode_statistics, encode_statistics);
}

inline void operations(std::string_view input) {
  OperationReader reader(input);
  for (std::size_t count = 1; reader.next() != nullptr; ++count) {
    amqp::fuzz::check(count <= input.size(), "each operation takes at least a byte");
  }
}

class Unheard final : public MeshEvents {
  void connected(NodeNumber, const LinkGreeting&) override {}
  void disconnected(NodeNumber) override {}
  void ended(NodeNumber) override {}
  void received(NodeNumber, Lane, Payload) override {}
  void asked(std::string, std::function<void(std::string)>) override {}
};

// Node 1 gets messages from node 2. Each has its length in the byte before it.
inline void tunnel(std::string_view input) {
  Unheard events;
  Tunnels tunnels(
      {.member = MemberId{257}}, [](NodeNumber, Lane, const Parcel&) {}, events);
  for (const int node : {1, 2, 3}) {
    tunnels.set_node(NodeNumber(node), {NodeNumber(node), "n", MemberId(256 + node)});
  }
  tunnels.linked(NodeNumber{2}, {.member = MemberId{258}});
  for (Tunnels::Time now{}; !input.empty(); now += std::chrono::seconds(1)) {
    const std::string_view message = input.substr(1, static_cast<std::uint8_t>(input.front()));
    input.remove_prefix(1 + message.size());
    tunnels.receive(NodeNumber{2}, Lane::kAgreement, Payload::of(std::string(message)));
    tunnels.tick(now);
  }
}

}  // namespace link_parts

// Takes any bytes as a message from another node. The first byte chooses the decoder.
inline void link(std::string_view input) {
  using namespace link_parts;
  constexpr std::array kParts = {greeting, enrolment, counts,     raft,  group,
                                 mail,     calls,     operations, tunnel};
  if (input.empty()) return;
  kParts[static_cast<std::uint8_t>(input.front()) % kParts.size()](input.substr(1));
}

}  // namespace coney::fuzz
