#include "broker/cluster/join_messages.h"

#include "persistence/fields.h"

namespace coney {
namespace {

void visit_loss(auto& fields, auto& loss) {
  fields(loss.vhost);
  fields(loss.name);
  fields(loss.kind);
}

void visit_losses(FieldWriter& fields, const QueueLosses& losses) {
  fields(std::uint64_t{losses.size()});
  for (const QueueLoss& loss : losses) visit_loss(fields, loss);
}

void visit_losses(FieldReader& fields, QueueLosses& losses) {
  std::uint64_t count = 0;
  fields(count);
  if (count > fields.left()) return fields.fail();
  losses.resize(count);
  for (QueueLoss& loss : losses) visit_loss(fields, loss);
}

void visit_request(auto& fields, auto& request) {
  fields(request.kind);
  fields(request.name);
  fields(request.member);
  visit_losses(fields, request.losses);
}

void visit_answer(auto& fields, auto& answer) {
  fields(answer.kind);
  fields(answer.reason);
  fields(answer.cluster);
}

void visit_restore(auto& fields, auto& answer) {
  fields(answer.backup);
  fields(answer.has_begun_restore);
}

void visit_node(auto& fields, auto& node) {
  fields(node.number);
  fields(node.name);
  fields(node.member);
}

}  // namespace

std::string encode(const JoinRequest& request) {
  std::string bytes;
  FieldWriter fields(bytes);
  visit_request(fields, request);
  return bytes;
}

std::string encode(const JoinAnswer& answer) {
  std::string bytes;
  FieldWriter fields(bytes);
  visit_answer(fields, answer);
  fields(std::uint64_t{answer.nodes.size()});
  for (const NodeRecord& node : answer.nodes) visit_node(fields, node);
  fields(answer.has_leader);
  visit_losses(fields, answer.losses);
  if (answer.backup != 0) visit_restore(fields, answer);
  return bytes;
}

std::optional<JoinRequest> decode_join_request(std::string_view bytes) {
  JoinRequest request;
  FieldReader fields(bytes);
  visit_request(fields, request);
  return fields.ok() ? std::optional(request) : std::nullopt;
}

std::optional<JoinAnswer> decode_join_answer(std::string_view bytes) {
  JoinAnswer answer;
  FieldReader fields(bytes);
  visit_answer(fields, answer);
  std::uint64_t count = 0;
  fields(count);
  if (count > fields.left()) return std::nullopt;
  answer.nodes.resize(count);
  for (NodeRecord& node : answer.nodes) visit_node(fields, node);
  fields(answer.has_leader);
  visit_losses(fields, answer.losses);
  visit_restore(fields, answer);
  return fields.ok() ? std::optional(answer) : std::nullopt;
}

}  // namespace coney
