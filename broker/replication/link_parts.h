#pragma once
// The wire format of the types in link_credit.h; see persistence/fields.h. Only a node that has
// link_version::kAmqp10 is sent them.

#include "broker/base/link_credit.h"
#include "broker/model/message/message_parts.h"

namespace coney {

void visit_parts(auto& fields, Part<LinkGrant> auto& one) {
  fields(one.limit);
  fields(one.question);
  fields(one.drain);
  fields(one.is_suspended);
  fields(one.holds_turn);
  fields(one.turn);
}
void visit_parts(auto& fields, Part<LinkCredit> auto& one) {
  fields(one.sent);
  fields(one.answered);
  fields(one.grant);
}
void visit_parts(auto& fields, Part<LinkNotice> auto& one) {
  fields(one.kind);
  fields(one.question);
  fields(one.available);
}

}  // namespace coney
