#include "mgmt-ui/features/alerts/webhook_client.h"

#include "broker/access/login/http/http_client.h"

namespace coney::management::alerts {
namespace {

constexpr const char* kTooManyRequests = "too many requests to alert targets are under way";

Posted post_and_wait(const Target& target, const std::string& body) {
  constexpr std::chrono::seconds kTimeout{10};
  std::optional<HttpUrl> url = HttpUrl::parse(target.url);
  if (!target.fault.empty()) return {target.fault};
  assert(url);
  if (!target.authorization.empty()) url->authorization = target.authorization;
  if (target.format == Format::kAlertmanager && url->target == "/") url->target = "/api/v2/alerts";
  BackendTls tls;
  if (!url->is_tls) tls.files.verify = TlsConfig::Verify::kNone;  // Saves reading the authorities.
  const auto client = HttpClient::open(tls, {.connect = kTimeout, .request = kTimeout});
  if (!client) return {client.error().reason};
  const auto reply = (*client)->post_json(*url, body);
  if (!reply) return {reply.error().reason};
  return posted_with(reply->status, reply->retry_after, std::time(nullptr));
}

}  // namespace

void WebhookClient::post(const Target& target, std::string body, ThenPosted then) {
  const ThenPosted report = mailbox_.way_back(std::move(then));
  auto job = [target, body = std::move(body), report](bool is_late) -> Workers::Report {
    const Posted posted = is_late ? Posted{kTooManyRequests} : post_and_wait(target, body);
    return [report, posted] { report(posted); };
  };
  if (!workers_.submit(std::move(job))) report({kTooManyRequests});
}

}  // namespace coney::management::alerts
