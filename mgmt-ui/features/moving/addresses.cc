#include "mgmt-ui/features/moving/addresses.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/url.hpp>

#include "broker/access/login/http/http_client.h"
#include "broker/topology/amqp_uri.h"
#include "mgmt-ui/base/body/row.h"
#include "protocols/amqp10/address.h"

namespace coney::management::moving_in {
namespace {

using findings::Row;

std::string login_of(const std::string& url) {
  const boost::urls::url_view parsed(url);
  return amqp10::percent_encode(parsed.user()) + ":" + amqp10::percent_encode(parsed.password());
}

}  // namespace

std::optional<std::string> management_url(std::string_view text) {
  text = text.substr(0, text.find("/#"));
  if (text.ends_with('/')) text.remove_suffix(1);
  if (text.ends_with("/api")) text.remove_suffix(4);
  const auto url = boost::urls::parse_uri(text);
  if (!HttpUrl::parse(text) || !url->has_password() || url->has_query()) return std::nullopt;
  return std::string(text);
}

std::optional<std::string> with_login_of(const std::string& url, std::string_view given) {
  const auto uri = parse_amqp_uri(given);
  if (!uri || uri->host.empty()) return std::nullopt;
  return std::string(given).insert(given.find("://") + 3,
                                   uri->user.empty() ? login_of(url) + "@" : "");
}

std::vector<std::string> listener_uris(const boost::json::value& overview,
                                       const std::string& protocol, const std::string& url,
                                       const std::string& ca_file) {
  const boost::urls::url_view management(url);
  const std::vector<Row> listeners = Row(overview)["listeners"].items();
  const auto has = [&listeners](const std::string& name) {
    return std::ranges::any_of(
        listeners, [&name](const Row& each) { return each["protocol"].text() == name; });
  };
  const bool is_tls = has(protocol + "/ssl") &&
                      (management.scheme_id() == boost::urls::scheme::https || !has(protocol));
  std::string options = is_tls ? "?verify=verify_peer" : "";
  if (is_tls && !ca_file.empty()) options += "&cacertfile=" + amqp10::percent_encode(ca_file);
  std::vector<std::string> uris;
  for (const Row& listener : listeners) {
    if (listener["protocol"].text() != (is_tls ? protocol + "/ssl" : protocol)) continue;
    const std::string node = listener["node"].text();
    const bool has_answered = node == Row(overview)["node"].text();
    const std::string host =
        has_answered ? std::string(management.encoded_host()) : node.substr(node.find('@') + 1);
    const std::string uri = fmt::format("{}://{}@{}:{}{}", is_tls ? "amqps" : "amqp", login_of(url),
                                        host, listener["port"].number(), options);
    if (!host.empty() && parse_amqp_uri(uri) && std::ranges::count(uris, uri) == 0)
      uris.insert(has_answered ? uris.begin() : uris.end(), uri);
  }
  return uris;
}

}  // namespace coney::management::moving_in
