#include "protocols/stomp/destination.h"

#include <algorithm>

#include "amqp/wire.h"
#include "protocols/stomp/byte_search.h"

namespace stomp {
namespace {

using Kind = Destination::Kind;

struct DestinationForm {
  std::string_view prefix;
  Kind kind;
  std::string_view noun;  // RabbitMQ's word in errors.
};

constexpr DestinationForm kForms[] = {
    {"/queue", Kind::kQueue, "queue"},
    {"/topic", Kind::kTopic, "topic"},
    {"/exchange", Kind::kExchange, "exchange"},
    {"/amq/queue", Kind::kExistingQueue, "amqqueue"},
    {"/reply-queue", Kind::kExistingQueue, "reply_queue"},
    {"/temp-queue", Kind::kTempQueue, "temp_queue"},
};

const DestinationForm* form_of(std::string_view text) {
  const auto* found = std::ranges::find_if(kForms, [text](const DestinationForm& form) {
    return text.starts_with(form.prefix) &&
           (text.size() == form.prefix.size() || text[form.prefix.size()] == '/');
  });
  return found == std::end(kForms) ? nullptr : found;
}

std::string with_slashes(std::string_view text) {
  if (!has_byte(text, [](auto byte) { return byte == '%'; })) return std::string(text);
  std::string decoded;
  for (std::size_t at = 0; (at = text.find("%2F")) != std::string_view::npos;) {
    decoded.append(text.substr(0, at)) += '/';
    text.remove_prefix(at + 3);
  }
  return decoded.append(text);
}

// `path` follows the prefix and its slash.
std::optional<Destination> read_path(const DestinationForm& form, std::string_view path) {
  if (path.empty()) return std::nullopt;
  if (form.prefix == "/reply-queue" || form.kind == Kind::kTempQueue)
    return Destination{form.kind, {}, std::string(path)};
  std::string exchange;
  if (form.kind == Kind::kExchange) {
    const std::string_view name = path.substr(0, path.find('/'));
    if (name.empty()) return std::nullopt;
    exchange = with_slashes(name);
    path.remove_prefix(std::min(name.size() + 1, path.size()));
  }
  if (form.kind != Kind::kTopic && path.contains('/')) return std::nullopt;
  return Destination{form.kind, std::move(exchange), with_slashes(path)};
}

Error invalid_destination(std::string detail) {
  return {"Invalid destination", std::move(detail)};
}

std::variant<Destination, Error> read_destination(std::string_view text) {
  if (!text.starts_with('/')) return Destination{Kind::kQueue, {}, with_slashes(text)};
  const DestinationForm* form = form_of(text);
  if (!form) {
    return Error{"Unknown destination",
                 "'" + std::string(text) +
                     "' is not a valid destination.\nValid destination types are: /temp-queue, "
                     "/exchange, /topic, /queue, /amq/queue, /reply-queue/.\n"};
  }
  const std::string_view rest = text.substr(form->prefix.size());
  if (auto destination = read_path(*form, rest.substr(rest.empty() ? 0 : 1)))
    return std::move(*destination);
  return invalid_destination("'" + std::string(rest) + "' is not a valid " +
                             std::string(form->noun) + " destination\n");
}

void append_percent_encoded(std::string& out, std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  // Bytes beyond ASCII are negative.
  constexpr auto kIsEncoded = [](auto byte) {
    return (byte < ' ') | (byte == '/') | (byte == '%');
  };
  if (!has_byte(text, kIsEncoded)) return void(out.append(text));
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    if (kIsEncoded(static_cast<signed char>(letter)) == 0) {
      out += letter;
    } else {
      out.append({'%', kDigits[byte >> 4], kDigits[byte & 15]});
    }
  }
}

}  // namespace

std::variant<Destination, Error> parse_destination(std::string_view text) {
  constexpr std::size_t kLongestName = 255, kLongestText = 2048;
  constexpr const char* kTooLong = "A name or a routing key is longer than 255 bytes\n";
  if (text.empty()) return invalid_destination("Destination cannot be blank");
  if (text.size() > kLongestText) return invalid_destination(kTooLong);
  if (!amqp::is_utf8(text)) return invalid_destination("The destination is not UTF-8\n");
  auto result = read_destination(text);
  const auto* found = std::get_if<Destination>(&result);
  if (found && std::max(found->exchange.size(), found->key.size()) > kLongestName)
    return invalid_destination(kTooLong);
  return result;
}

void append_destination(std::string& out, std::string_view exchange, std::string_view routing_key,
                        std::string_view topic_exchange) {
  if (exchange.empty()) {
    out += "/queue/";
  } else if (exchange == topic_exchange) {
    out += "/topic/";
  } else {
    out += "/exchange/";
    append_percent_encoded(out, exchange);
    if (!routing_key.empty()) out += '/';
  }
  append_percent_encoded(out, routing_key);
}

bool is_reply_destination(std::string_view reply_to) {
  const DestinationForm* form = form_of(reply_to);
  return form && form->kind != Kind::kTempQueue;
}

}  // namespace stomp
