#include "broker/bridge/amqp10_options.h"

#include <strings.h>

#include <algorithm>

#include "broker/model/trace/broker_event.h"
#include "protocols/amqp10/frame.h"

namespace coney {
namespace {

constexpr std::string_view kVhostInHostname = "vhost:";
constexpr std::int64_t kUsualIdleTimeOut = 30'000, kLongestIdleTimeOut = 86'400'000;

std::string wanted_sasl(const AmqpUri& uri) {
  if (uri.host.empty()) return "plain";
  if (uri.options.contains("sasl")) return uri.option("sasl");
  if (::strcasecmp(uri.option("auth_mechanism").c_str(), "external") == 0) return "external";
  return uri.user.empty() ? "anon" : "plain";
}

void choose_mechanism(const AmqpUri& uri, Amqp10Options& options) {
  const std::string sasl = wanted_sasl(uri);
  const std::string user =
      uri.user.empty() && uri.host.empty() ? std::string(kInternalUser) : uri.user;
  if (sasl == "plain") {
    options.mechanism = "PLAIN";
    options.response = '\0' + user + '\0' + uri.password;
    if (user.empty()) options.fault = "the URI has sasl=plain, but no user";
  } else if (sasl == "anon" || sasl == "external") {
    options.mechanism = sasl == "anon" ? "ANONYMOUS" : "EXTERNAL";
  } else if (sasl != "none") {
    options.fault = "the URI's option sasl must be plain, anon, external or none";
  }
}

// Whoever sets a URI without a host needs permissions in the vhost of its path, so the option
// `hostname` must not choose another one.
void choose_hostnames(const AmqpUri& uri, Amqp10Options& options) {
  const std::string given = uri.option("hostname");
  const bool is_direct = uri.host.empty();
  if (is_direct && !given.empty())
    options.fault = "a URI without a host names its vhost in the path, and takes no hostname";
  options.sasl_hostname = given.empty() || given.starts_with(kVhostInHostname) ? uri.host : given;
  const std::string vhost = uri.vhost.empty() && is_direct ? "/" : uri.vhost;
  options.hostname = !given.empty()  ? given
                     : vhost.empty() ? uri.host
                                     : std::string(kVhostInHostname) + vhost;
}

void choose_limits(const AmqpUri& uri, Amqp10Options& options) {
  for (const std::string name : {"idle_time_out", "max_frame_size"}) {
    if (uri.options.contains(name) && !uri.number_option(name))
      options.fault = "the URI's option " + name + " must be a number";
  }
  std::int64_t idle = uri.host.empty() ? 0 : kUsualIdleTimeOut;
  if (const auto seconds = uri.number_option("heartbeat"))
    idle = std::clamp<std::int64_t>(*seconds, 0, UINT16_MAX) * 1000;
  options.idle_time_out = static_cast<std::uint32_t>(std::clamp<std::int64_t>(
      uri.number_option("idle_time_out").value_or(idle), 0, kLongestIdleTimeOut));
  const std::int64_t size =
      uri.number_option("max_frame_size").value_or(uri.number_option("frame_max").value_or(0));
  if (size <= 0) return;
  options.max_frame_size = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(size, amqp10::kMinMaxFrameSize, Amqp10Options::kLargestFrameSize));
}

}  // namespace

Amqp10Options Amqp10Options::of(const AmqpUri& uri) {
  Amqp10Options options{.container_id = uri.option("container_id")};
  choose_mechanism(uri, options);
  choose_hostnames(uri, options);
  choose_limits(uri, options);
  return options;
}

}  // namespace coney
