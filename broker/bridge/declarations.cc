#include "broker/bridge/declarations.h"

#include <cassert>

namespace coney {
namespace {

void run_declaration(const amqp::Table& fields, ClientSession& session) {
  const auto text = [&fields](std::string_view name, std::string_view otherwise = "") {
    const amqp::Value* value = fields.find(name);
    return value && value->as_string() ? std::string_view(*value->as_string()) : otherwise;
  };
  const auto flag = [&fields](std::string_view name) {
    const amqp::Value* value = fields.find(name);
    return value && value->as_bool() == true;
  };
  const amqp::Value* given = fields.find("arguments");
  const std::string arguments = encoded_arguments(given ? *given->as_table() : amqp::Table());
  const std::string_view method = text("method");
  if (method == "exchange.declare") {
    session.call(amqp::ExchangeDeclare{0, text("exchange"), text("type", "direct"), flag("passive"),
                                       flag("durable"), flag("auto_delete"), flag("internal"),
                                       false, arguments});
  } else if (method == "exchange.bind") {
    session.call(amqp::ExchangeBind{0, text("destination"), text("source"), text("routing_key"),
                                    false, arguments});
  } else if (method == "queue.declare") {
    session.call(amqp::QueueDeclare{0, text("queue"), flag("passive"), flag("durable"),
                                    flag("exclusive"), flag("auto_delete"), false, arguments});
  } else {
    assert(method == "queue.bind");
    session.call(
        amqp::QueueBind{0, text("queue"), text("exchange"), text("routing_key"), false, arguments});
  }
}

}  // namespace

void run_declarations(const amqp::Value* declarations, ClientSession& session) {
  if (!declarations) return;
  for (const amqp::Value& each : *declarations->as_array()) {
    run_declaration(*each.as_table(), session);
  }
}

}  // namespace coney
