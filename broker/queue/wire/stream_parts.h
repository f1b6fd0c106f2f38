#pragma once
// The wire format of the types of streams that nodes exchange; see peer_parts.h.

#include "broker/model/message/message_parts.h"
#include "broker/queue/interfaces/stream_call.h"

namespace coney {

void visit_parts(auto& fields, Part<StreamStart> auto& one) {
  fields(one.kind);
  fields(one.value);
}
void visit_parts(auto& fields, Part<StreamFilter> auto& one) {
  fields(one.values);
  fields(one.match_unfiltered);
}
void visit_parts(auto& fields, Part<StreamReader> auto& one) {
  fields(one.group);
  fields(one.partition);
  fields(one.joined_at);
}
// SubscribeCall adds the fields that only a consumer with link credit has.
void visit_parts(auto& fields, Part<StreamReading> auto& one) {
  fields(one.start);
  fields(one.filter);
}

// ---- calls ----

void visit_parts(auto& fields, Part<ReadEntries> auto& one) {
  fields(one.from);
  fields(one.filter);
  fields(one.most_bytes);
}
void visit_parts(auto& fields, Part<FindStart> auto& one) {
  fields(one.start);
}
void visit_parts(auto& fields, Part<QueryTracked> auto& one) {
  fields(one.kind);
  fields(one.name);
}
void visit_parts(auto& fields, Part<StoreOffset> auto& one) {
  fields(one.name);
  fields(one.offset);
}
void visit_parts(auto& fields, Part<ClaimName> auto& one) {
  fields(one.name);
  fields(one.claim);
}
void visit_parts(auto& /*fields*/, Part<InspectStream> auto& /*one*/) {}
void visit_parts(auto& fields, Part<ActivateGroup> auto& one) {
  fields(one.name);
}
void visit_parts(auto& /*fields*/, Part<LocateStream> auto& /*one*/) {}
void visit_parts(auto& fields, Part<CopyEntries> auto& one) {
  fields(one.from);
  fields(one.next);
  fields(one.entries);
  fields(one.offsets);
  fields(one.publishers);
}
void visit_parts(auto& /*fields*/, Part<PauseGroups> auto& /*one*/) {}
void visit_parts(auto& fields, Part<StreamCall> auto& one) {
  fields(one.what);
}

// ---- answers ----

void visit_parts(auto& fields, Part<StreamExtent> auto& one) {
  fields(one.begin);
  fields(one.end);
  fields(one.last_run);
}
void visit_parts(auto& fields, Part<StreamMessage> auto& one) {
  fields(one.offset);
  fields(one.time);
  fields(one.message);
  fields(one.further);
}
void visit_parts(auto& fields, Part<TrackedValue> auto& one) {
  fields(one.name);
  fields(one.value);
}
void visit_parts(auto& fields, Part<GroupMember> auto& one) {
  fields(one.group);
  fields(one.client);
  fields(one.partition);
  fields(one.is_active);
  fields(one.is_silent);
}
void visit_parts(auto& fields, Part<StreamAnswer> auto& one) {
  fields(one.extent);
  fields(one.entries);
  fields(one.next);
  fields(one.time);
  fields(one.value);
  fields(one.offsets);
  fields(one.publishers);
  fields(one.members);
  fields(one.leader);
  fields(one.replicas);
  fields(one.is_read_here);
}

}  // namespace coney
