#include "broker/protocols/amqp10/management_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "broker/access/rules/declared_name.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/arguments/erlang_term.h"
#include "broker/model/exchange/erlang_hash.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/sections.h"
#include "protocols/limits.h"

namespace coney::management_link {

// ---- messages ----

std::optional<std::string> read_request(std::string& message, Request& request) {
  // RabbitMQ's Python client writes a null body in the place of the header.
  constexpr std::string_view kNullBody{"\x00\x53\x77\x40", 4};
  if (message.starts_with(kNullBody)) message.erase(0, kNullBody.size());
  amqp10::Sections sections;
  std::optional<std::string_view> fault = amqp10::split_message(message, sections);
  if (fault && sections.body_count == 0) {  // Proton writes no section for a null body.
    amqp10::Writer to(message);
    to.descriptor(amqp10::kAmqpValue.number);
    to.null();
    if (!amqp10::split_message(message, sections)) fault.reset();
  }
  if (fault) return std::string(*fault);
  amqp10::Properties properties;
  if (!decode_fields(sections.properties, properties) || !properties.to || !properties.subject)
    return "a request needs its target in the property to, and its method in the subject";
  if (properties.reply_to != "$me") return "the reply-to of a request has to be $me";
  if (sections.body_kind != amqp10::BodyKind::kValue)
    return "the body of a request has to be a value";
  request = {*properties.subject, *properties.to, properties.message_id, sections.first_body};
  return std::nullopt;
}

std::string encode_answer(const Request& request, Status status, std::string_view body) {
  const std::string number = std::to_string(static_cast<int>(status));
  std::string message;
  amqp10::Writer to(message);
  encode(to, amqp10::Properties{.subject = number, .correlation_id = request.id});
  to.descriptor(amqp10::kApplicationProperties.number);
  const amqp10::Writer::Mark mark = to.begin();
  to.string("http:response");
  to.string("1.1");
  to.end_map(mark);
  to.descriptor(amqp10::kAmqpValue.number);
  to.value(amqp10::Value::of(body));
  return message;
}

// ---- targets ----

namespace {

// Returns the text before the first separator, and leaves what follows it.
std::string_view take_part(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

bool has_only(std::string_view text, std::string_view marks) {
  return std::ranges::all_of(text, [marks](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           marks.contains(c);
  });
}

Malformed check_name(std::string_view name) {
  if (name.size() > UINT8_MAX) return "a name or key has more than 255 bytes";
  if (!amqp::is_utf8(name)) return "a name or key is not UTF-8";
  return std::nullopt;
}

std::optional<std::string> find_parameter(std::string_view query, std::string_view wanted) {
  while (!query.empty()) {
    std::string_view pair = take_part(query, '&');
    if (take_part(pair, '=') != wanted) continue;
    std::string value(pair);
    std::ranges::replace(value, '+', ' ');
    return value;
  }
  return std::nullopt;
}

Malformed read_binding_names(std::string_view source, std::string_view destination,
                             std::string_view key, BindingRecord& binding) {
  if (Malformed fault = read_name(source, binding.source)) return fault;
  if (Malformed fault = read_name(destination, binding.destination)) return fault;
  return read_name(key, binding.routing_key);
}

}  // namespace

Malformed read_target(std::string_view text, Target& target) {
  if (text.size() > limit::kManagementUri) return "the URI has more than 4096 bytes";
  if (!text.starts_with('/') || !has_only(text, "-._~%!$&'()*+,;=:@/?") ||
      !amqp10::percent_decode(text))
    return std::string("failed to normalize URI '").append(text).append("': invalid_uri");
  const std::string_view path = take_part(text, '?');
  target = {.pattern = std::string(path), .query = text};
  const std::size_t slash = path.find('/', 1);
  if (slash == std::string_view::npos) return std::nullopt;
  target.segment = path.substr(slash + 1, path.find('/', slash + 1) - slash - 1);
  target.pattern.replace(slash + 1, target.segment.size(), 1, '*');
  return std::nullopt;
}

Malformed read_name(std::string_view segment, std::string& name) {
  std::optional<std::string> decoded = amqp10::percent_decode(segment);
  if (!decoded) return "a name or key has a malformed percent sign";
  name = std::move(*decoded);
  return check_name(name);
}

Malformed read_binding_query(std::string_view query, BindingRecord& binding) {
  const auto source = find_parameter(query, "src");
  const auto key = find_parameter(query, "key");
  if (!source || !key) return std::string("missing 'src' or 'key' in query: ").append(query);
  auto destination = find_parameter(query, "dste");
  binding.destination_kind = destination ? DestinationKind::kExchange : DestinationKind::kQueue;
  if (!destination) destination = find_parameter(query, "dstq");
  if (!destination) return std::string("missing 'dste' or 'dstq' in query: ").append(query);
  return read_binding_names(*source, *destination, *key, binding);
}

Malformed read_binding_segment(std::string_view segment, BindingRecord& binding,
                               std::string& hash) {
  std::string_view rest = segment;
  bool is_well_formed = std::ranges::count(segment, ';') == 3;
  const auto take = [&rest, &is_well_formed](std::string_view head) {
    const std::string_view part = take_part(rest, ';');
    const std::string_view value = part.substr(std::min(head.size(), part.size()));
    is_well_formed = is_well_formed && part.starts_with(head) && has_only(value, "-._~%");
    return value;
  };
  const std::string_view source = take("src=");
  const bool to_queue = rest.starts_with("dstq=");
  const std::string_view destination = take(to_queue ? "dstq=" : "dste=");
  const std::string_view key = take("key=");
  hash = take("args=");
  if (!is_well_formed || source.empty() || destination.empty())
    return std::string("bad binding path segment '").append(segment).append("'");
  binding.destination_kind = to_queue ? DestinationKind::kQueue : DestinationKind::kExchange;
  return read_binding_names(source, destination, key, binding);
}

// The four bytes of the hash are the first six digits of base64url.
std::string hash_of_arguments(const amqp::Table& arguments) {
  if (arguments.empty()) return {};
  const std::uint32_t hash = erlang_hash(arguments);
  std::array<unsigned char, 16> bytes{};
  for (std::size_t at = 0; at != 4; ++at)
    bytes[at] = static_cast<unsigned char>(hash >> (24 - 8 * at));
  return name_from(bytes).substr(0, 6);
}

std::string binding_location(const BindingRecord& binding) {
  using amqp10::percent_encode;
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  return "/bindings/src=" + percent_encode(binding.source) + (to_queue ? ";dstq=" : ";dste=") +
         percent_encode(binding.destination) + ";key=" + percent_encode(binding.routing_key) +
         ";args=" + hash_of_arguments(binding.arguments);
}

// ---- bodies ----

namespace {

// The arguments have to fit into a frame of 0-9-1 of the default size.

// A value as RabbitMQ prints it, such as {uint,5}. Long and compound values are left out.
std::string term_of(const amqp10::Value& value) {
  static constexpr std::array kTypeNames{
      "",      "null",   "boolean", "ubyte",  "ushort", "uint",    "ulong", "byte",
      "short", "int",    "long",    "float",  "double", "decimal", "char",  "timestamp",
      "uuid",  "binary", "utf8",    "symbol", "list",   "map",     "array", "described"};
  if (value.is_null()) return "null";
  if (const auto flag = value.as_bool()) return *flag ? "true" : "false";
  std::string term = "...";
  if (const auto number = value.as_integer()) term = std::to_string(*number);
  if (value.as_text() && value.data().size() <= UINT8_MAX) term = erlang_binary(value.data());
  return std::string("{") + kTypeNames[static_cast<std::size_t>(value.type())] + "," + term + "}";
}

std::string entry_text(std::string_view words, const amqp10::Value& key,
                       const amqp10::Value& value) {
  return std::string(words) + " {" + term_of(key) + "," + term_of(value) + "}";
}

// Arrays can hold many more values than bytes.
bool has_few_values(const amqp10::Value& value, int levels, std::size_t& allowed) {
  amqp10::Items items = value.items();
  if (items.left() > allowed || (items.left() != 0 && levels == 0)) return false;
  allowed -= items.left();
  while (items.left() != 0) {
    if (!has_few_values(items.next(), levels - 1, allowed)) return false;
  }
  return true;
}

Malformed read_arguments(const amqp10::Value& map, amqp::Table& arguments) {
  amqp::Table table;
  for (amqp10::Items entries = map.items(); entries.left() != 0;) {
    const amqp10::Value key = entries.next();
    const amqp10::Value value = entries.next();
    std::optional<amqp::Value> converted = to_amqp091(value);
    if (!key.as_text() || check_name(key.data()) || !converted)
      return entry_text("unsupported argument", key, value);
    table.append(std::string(key.data()), std::move(*converted));
  }
  // The definitions are stored as tables of 0-9-1, so only what that decoder accepts may pass.
  std::string encoded;
  amqp::encode_table(encoded, table);
  if (encoded.size() > limit::kManagementBody) return "the arguments are too large";
  auto decoded = amqp::decode_table(std::string_view(encoded).substr(sizeof(std::uint32_t)));
  if (!decoded) return "unsupported arguments: " + std::string(to_string(decoded.error()));
  arguments = std::move(*decoded);
  arguments.canonicalize();
  return std::nullopt;
}

// One of the two pointers is null.
struct BodyField {
  std::string_view key;
  bool* flag = nullptr;
  std::optional<std::string>* text = nullptr;
};

// `bad_entry` begins the text for an unknown key or a wrong type.
Malformed read_fields(const amqp10::Value& body, std::string_view bad_entry,
                      std::initializer_list<BodyField> fields, amqp::Table& arguments) {
  std::size_t allowed = limit::kManagementBody / 4;
  if (body.data().size() > limit::kManagementBody ||
      !has_few_values(body, amqp::kMaxNesting, allowed))
    return "the body of the request is too large or nested too deeply";
  if ((body.type() != amqp10::Type::kMap && !body.is_null()) || !body.is_well_formed())
    return "the body of the request is no map";
  for (amqp10::Items entries = body.items(); entries.left() != 0;) {
    const amqp10::Value key = entries.next();
    const amqp10::Value value = entries.next();
    const BodyField* field = std::ranges::find(fields, key.as_text().value_or(""), &BodyField::key);
    if (key.as_text() == "arguments" && (value.type() == amqp10::Type::kMap || value.is_null())) {
      if (Malformed fault = read_arguments(value, arguments)) return fault;
    } else if (field != fields.end() && field->flag && value.as_bool()) {
      *field->flag = value.as_bool() == true;
    } else if (field != fields.end() && field->text && value.as_text()) {
      if (Malformed fault = check_name(value.data())) return fault;
      *field->text = value.data();
    } else {
      return entry_text(bad_entry, key, value);
    }
  }
  return std::nullopt;
}

}  // namespace

Malformed read_queue(const amqp10::Value& body, QueueRecord& queue) {
  queue.durable = true;
  return read_fields(body, "bad queue property",
                     {{"durable", &queue.durable},
                      {"exclusive", &queue.exclusive},
                      {"auto_delete", &queue.auto_delete}},
                     queue.arguments);
}

Malformed read_exchange(const amqp10::Value& body, ExchangeRecord& exchange) {
  std::optional<std::string> type;
  exchange.durable = true;
  Malformed fault = read_fields(body, "bad exchange property",
                                {{"type", nullptr, &type},
                                 {"durable", &exchange.durable},
                                 {"auto_delete", &exchange.auto_delete},
                                 {"internal", &exchange.internal}},
                                exchange.arguments);
  exchange.type = type.value_or("direct");
  return fault;
}

Malformed read_binding(const amqp10::Value& body, BindingRecord& binding) {
  std::optional<std::string> source, queue, exchange, key;
  Malformed fault = read_fields(body, "bad binding field",
                                {{"source", nullptr, &source},
                                 {"destination_queue", nullptr, &queue},
                                 {"destination_exchange", nullptr, &exchange},
                                 {"binding_key", nullptr, &key}},
                                binding.arguments);
  if (fault) return fault;
  if (!source || !key || (!queue && !exchange))
    return "a binding needs source, binding_key, and destination_queue or destination_exchange";
  binding.source = std::move(*source);
  binding.destination_kind = queue ? DestinationKind::kQueue : DestinationKind::kExchange;
  binding.destination = queue.value_or(exchange.value_or(""));
  binding.routing_key = std::move(*key);
  return std::nullopt;
}

}  // namespace coney::management_link
