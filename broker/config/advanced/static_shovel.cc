#include "broker/config/advanced/static_shovel.h"

#include "broker/config/advanced/term_values.h"

namespace coney::advanced {
namespace {

using amqp::Value;

// Each method records the first property that it does not understand, and carries on.
class ShovelReader {
 public:
  std::variant<amqp::Table, std::string> read(const Term& properties) {
    // A static shovel declares only what its declarations name.
    shovel_.set("src-predeclared", Value::boolean(true));
    for_each_property(properties, [this](const std::string& name, const Term& value) {
      if (name == "source" || name == "sources") return read_end("src-", value);
      if (name == "destination" || name == "destinations") return read_end("dest-", value);
      read_option(name, value);
    });
    for (const char* key : {"src-uri", is_amqp10("src-") ? "src-address" : "src-queue", "dest-uri",
                            is_amqp10("dest-") ? "dest-address" : "dest-uri"}) {
      if (!shovel_.find(key) && fault_.empty())
        fault_ = "it lacks a URI, an address or its source queue";
    }
    refuse_options_of_amqp091();
    if (!fault_.empty()) return fault_;
    return std::move(shovel_);
  }

 private:
  void refuse(std::string_view name) {
    if (fault_.empty()) fault_ = fmt::format("its '{}' is not supported in this form", name);
  }

  template <typename Visit>
  void for_each_property(const Term& properties, Visit&& visit) {
    if (!is_list(properties)) return refuse("list of properties");
    for (const Term& each : properties.elements) {
      if (is_property(each)) {
        visit(each.elements[0].text, each.elements[1]);
      } else if (each.kind == Term::Kind::kAtom) {
        visit(each.text, erlang::atom("true"));
      } else {
        refuse("list of properties");
      }
    }
  }

  Value value_of(std::string_view name, const Term& term) {
    if (term == erlang::atom("true")) return Value::boolean(true);
    if (term == erlang::atom("false")) return Value::boolean(false);
    if (term.kind == Term::Kind::kInteger) return Value::int64(term.integer);
    if (term.kind == Term::Kind::kFloat) return Value::number(term.real);
    if (!is_text(term)) refuse(name);
    return Value::text(term.text);
  }

  Value short_value_of(std::string_view name, const Term& term) {
    constexpr std::size_t kShortString = 255;
    if (term.text.size() > kShortString) refuse(name);
    return value_of(name, term);
  }

  bool is_amqp10(const std::string& end) const { return shovel_.find(end + "protocol") != nullptr; }

  void refuse_options_of_amqp091() {
    for (const std::string key :
         {"src-queue", "src-declarations", "dest-declarations", "dest-exchange",
          "dest-exchange-key", "dest-publish-properties"}) {
      if (shovel_.find(key) && is_amqp10(key.substr(0, key.find('-') + 1))) refuse("protocol");
    }
  }

  // Returns false if the option is not one of AMQP 1.0.
  bool read_amqp10_option(const std::string& end, const std::string& name, const Term& value) {
    if (name == (end == "src-" ? "source_address" : "target_address")) {
      if (!is_text(value)) refuse(name);
      shovel_.set(end + "address", Value::text(value.text));
      return true;
    }
    if (end == "src-" ||
        (name != "properties" && name != "application_properties" && name != "message_annotations"))
      return false;
    std::string key = end + name;
    std::ranges::replace(key, '_', '-');
    shovel_.set(key, texts_of(name, value));
    return true;
  }

  // Each entry is {Key, Text}. A property may also be a number.
  Value texts_of(const std::string& name, const Term& entries) {
    amqp::Table table;
    if (!is_list(entries)) refuse(name);
    for (const Term& entry : entries.elements) {
      const bool is_entry = is_tuple(entry, 2) && is_text(entry.elements[0]) &&
                            (is_text(entry.elements[1]) || name == "properties");
      const auto text = is_entry ? plain_value(entry.elements[1]) : std::nullopt;
      text ? table.set(entry.elements[0].text, Value::text(*text)) : refuse(name);
    }
    return Value::table(std::move(table));
  }

  void read_end(const std::string& end, const Term& properties) {
    const Term* protocol = find_property(properties, "protocol");
    if (protocol && protocol->text == "amqp10") {
      shovel_.set(end + "protocol", Value::text(protocol->text));
      shovel_.set(end + "predeclared", Value::boolean(true));
    }
    for_each_property(properties, [&](const std::string& name, const Term& value) {
      if (name == "protocol")
        return value.text == "amqp091" || is_amqp10(end) ? void() : refuse(name);
      if (is_amqp10(end) && read_amqp10_option(end, name, value)) return;
      if (name == "uris" || name == "brokers") return read_uris(end, value.elements);
      if (name == "broker") return read_uris(end, {value});
      if (name == "declarations") return read_declarations(end, value);
      if (name == "queue" && end == "dest-") return refuse(name);
      read_option(name, value);
    });
  }

  // Before RabbitMQ 3.7, these options stood outside the source and the destination.
  void read_option(const std::string& name, const Term& value) {
    constexpr std::pair<std::string_view, std::string_view> kKeys[] = {
        {"queue", "src-queue"},
        {"prefetch_count", "src-prefetch-count"},
        {"reconnect_delay", "reconnect-delay"},
        {"add_forward_headers", "dest-add-forward-headers"},
        {"add_timestamp_header", "dest-add-timestamp-header"}};
    for (const auto& [option, key] : kKeys) {
      if (name == option) return shovel_.set(key, short_value_of(name, value));
    }
    if (name == "ack_mode") {
      std::string mode = value.text;
      std::ranges::replace(mode, '_', '-');
      return shovel_.set("ack-mode", Value::text(mode));
    }
    if (name == "consumer_args") return shovel_.set("src-consumer-args", arguments_of(value));
    if (name == "publish_fields") return read_publish_fields(value);
    if (name != "publish_properties") return refuse(name);
    amqp::Table properties;
    for_each_property(value, [&](const std::string& property, const Term& given) {
      properties.set(property, short_value_of(property, given));
    });
    shovel_.set("dest-publish-properties", Value::table(std::move(properties)));
  }

  void read_uris(const std::string& end, const std::vector<Term>& terms) {
    amqp::Array uris;
    for (const Term& uri : terms) uris.push_back(value_of("uris", uri));
    if (uris.empty()) return refuse("uris");
    shovel_.set(end + "uri", Value::array(std::move(uris)));
  }

  void read_publish_fields(const Term& fields) {
    for_each_property(fields, [this](const std::string& name, const Term& value) {
      if (name != "exchange" && name != "routing_key") return refuse(name);
      shovel_.set(name == "exchange" ? "dest-exchange" : "dest-exchange-key",
                  short_value_of(name, value));
    });
  }

  void read_declarations(const std::string& end, const Term& declarations) {
    amqp::Array methods;
    for_each_property(declarations, [&](const std::string& method, const Term& fields) {
      constexpr std::string_view kMethods[] = {"exchange.declare", "exchange.bind", "queue.declare",
                                               "queue.bind"};
      if (std::ranges::find(kMethods, method) == std::end(kMethods)) return refuse(method);
      amqp::Table table = fields == erlang::atom("true") ? amqp::Table() : fields_of(fields);
      table.set("method", Value::text(method));
      methods.push_back(Value::table(std::move(table)));
    });
    shovel_.set(end + "declarations", Value::array(std::move(methods)));
  }

  amqp::Table fields_of(const Term& fields) {
    constexpr std::string_view kFields[] = {"queue",     "exchange",    "type",    "routing_key",
                                            "source",    "destination", "passive", "durable",
                                            "exclusive", "auto_delete", "internal"};
    amqp::Table table;
    for_each_property(fields, [&](const std::string& name, const Term& value) {
      if (name == "arguments") return table.set(name, arguments_of(value));
      if (std::ranges::find(kFields, name) == std::end(kFields)) return refuse(name);
      table.set(name, short_value_of(name, value));
    });
    return table;
  }

  // Each argument is {Name, Type, Value}.
  Value arguments_of(const Term& arguments) {
    amqp::Table table;
    if (!is_list(arguments)) refuse("arguments");
    for (const Term& argument : arguments.elements) {
      const bool is_typed = is_tuple(argument, 3);
      const Value name = short_value_of("arguments", is_typed ? argument.elements[0] : argument);
      if (is_typed && name.as_string()) {
        table.set(*name.as_string(), value_of("arguments", argument.elements[2]));
      } else {
        refuse("arguments");
      }
    }
    return Value::table(std::move(table));
  }

  amqp::Table shovel_;
  std::string fault_;
};

}  // namespace

std::variant<amqp::Table, std::string> static_shovel_of(const Term& properties) {
  return ShovelReader().read(properties);
}

}  // namespace coney::advanced
