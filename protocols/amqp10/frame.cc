#include "protocols/amqp10/frame.h"

#include "protocols/amqp10/performatives.h"

namespace amqp10 {
namespace {

std::optional<std::uint64_t> number_of_performative(const Value& descriptor) {
  if (descriptor.type() == Type::kUlong) return descriptor.as_unsigned();
  for (const Descriptor& each :
       {Open::kDescriptor, Begin::kDescriptor, Attach::kDescriptor, Flow::kDescriptor,
        Transfer::kDescriptor, Disposition::kDescriptor, Detach::kDescriptor, End::kDescriptor,
        Close::kDescriptor, SaslMechanisms::kDescriptor, SaslInit::kDescriptor,
        SaslChallenge::kDescriptor, SaslResponse::kDescriptor, SaslOutcome::kDescriptor}) {
    if (descriptor.as(Type::kSymbol) == each.name) return each.number;
  }
  return std::nullopt;
}

}  // namespace

std::optional<FrameBody> split_body(std::string_view body) {
  if (body.empty() || body.front() != code::kDescribed) return std::nullopt;
  Reader parts(body.substr(1));
  const std::optional<std::uint64_t> performative = number_of_performative(parts.next());
  const Value fields = parts.next();
  if (!performative || fields.type() != Type::kList) return std::nullopt;
  return FrameBody{*performative, fields, parts.rest()};
}

}  // namespace amqp10
