#pragma once
// The input is a message to /management. Its target and its body go to every reader.

#include <string>
#include <string_view>

#include "broker/protocols/amqp10/management_request.h"
#include "protocols/amqp10/sections.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

using amqp::fuzz::check;

inline void located_binding(const BindingRecord& binding) {
  using namespace management_link;
  if (binding.source.empty() || binding.destination.empty()) return;
  const std::string location = binding_location(binding);
  Target target;
  BindingRecord found;
  std::string hash;
  check(!read_target(location, target) && !read_binding_segment(target.segment, found, hash),
        "the location of a binding can be read");
  found.arguments = binding.arguments;
  check(found == binding && hash == hash_of_arguments(binding.arguments),
        "a location names its binding");
}

inline void amqp10_management(std::string_view input) {
  using namespace management_link;
  std::string message(input);
  Request request;
  if (read_request(message, request)) return;
  amqp10::Sections sections;
  check(!amqp10::split_message(encode_answer(request, Status::kOk, ""), sections),
        "an answer is a message");
  QueueRecord queue;
  ExchangeRecord exchange;
  BindingRecord posted, asked, located;
  read_queue(request.body, queue);
  read_exchange(request.body, exchange);
  if (!read_binding(request.body, posted)) located_binding(posted);
  Target target;
  std::string text;
  if (read_target(request.target, target)) return;
  if (!read_name(target.segment, text))
    check(text.size() <= UINT8_MAX && amqp::is_utf8(text), "a name is a short string");
  if (!read_binding_query(target.query, asked)) located_binding(asked);
  if (!read_binding_segment(target.segment, located, text)) located_binding(located);
}

}  // namespace coney::fuzz
