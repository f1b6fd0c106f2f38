#pragma once
// What nodes say to each other about a group, as bytes for the links between them. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/message/parcel.h"
#include "broker/replication/group_message.h"

namespace coney {

std::string encode_raft_message(const RaftMessage& message);
// nullopt: this is none.
std::optional<RaftMessage> decode_raft_message(std::string_view bytes);

void write_group_message(ParcelWriter& to, const GroupMessage& message);
// REQUIRES: the bytes are some of `whole`, which large entries go on to share.
std::optional<GroupMessage> decode_group_message(std::string_view bytes, const Payload& whole);

}  // namespace coney
