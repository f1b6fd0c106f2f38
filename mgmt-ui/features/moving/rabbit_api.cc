#include "mgmt-ui/features/moving/rabbit_api.h"

#include <fmt/format.h>

#include <boost/json.hpp>

#include "broker/access/login/http/http_client.h"

namespace coney::management::moving_in {

namespace json = boost::json;

constexpr std::string_view kConnections =
    "connections?columns=name,user,vhost,protocol,client_properties.connection_name";

// After the first error it sends nothing.
class RabbitApi::Session {
 public:
  Session(const std::string& url, const std::string& ca_file, std::string& error)
      : url_(HttpUrl::parse(url).value_or(HttpUrl())), error_(error) {
    BackendTls tls;
    tls.files.ca_certificate_file = ca_file;
    if (!url_.is_tls) tls.files.verify = TlsConfig::Verify::kNone;
    auto client = HttpClient::open(tls, {.connect = std::chrono::seconds(5),
                                         .request = std::chrono::seconds(40),
                                         .body = std::size_t{128} << 20});
    client ? void(client_ = std::move(*client)) : void(error_ = client.error().reason);
  }

  std::string send(std::string_view path, const std::string& body = "",
                   bool may_be_missing = false) {
    if (!error_.empty()) return "null";
    HttpUrl url = url_;
    url.target.append(url.target.ends_with('/') ? "api/" : "/api/").append(path);
    auto reply = body.empty() ? client_->request(url) : client_->post_json(url, body);
    if (reply && reply->status / 100 == 2) return std::move(reply->body);
    if (!reply) {
      error_ = "RabbitMQ's HTTP API does not answer: " + reply.error().reason;
    } else if (reply->status == 401) {
      error_ = "RabbitMQ refuses the login, or the user is no administrator";
    } else if (reply->status != 404 || !may_be_missing) {
      error_ = fmt::format("{} has answered with status {}", url.shown(), reply->status);
    }
    return "null";
  }

  json::value get(std::string_view path, json::kind kind, bool may_be_missing = false) {
    boost::system::error_code fault;
    json::value value = json::parse(send(path, "", may_be_missing), fault);
    if (error_.empty() && value.kind() != kind && !may_be_missing)
      error_ = url_.shown() + " is not the address of RabbitMQ's management";
    return value;
  }
  json::value list(std::string_view path) { return get(path, json::kind::array); }

 private:
  const HttpUrl url_;
  std::string& error_;
  std::unique_ptr<HttpClient> client_;
};

void RabbitApi::run(const moving::MoveOrder& order,
                    const std::function<void(Session&, Remote&)>& work, const Then& then) {
  constexpr const char* kBusy = "too many requests to RabbitMQ are under way";
  const Then report = mailbox_.way_back(then);
  const auto job = [url = order.url, ca_file = order.ca_file, work,
                    report](bool is_late) -> Workers::Report {
    const auto remote = std::make_shared<Remote>(Remote{is_late ? kBusy : ""});
    Session session(url, ca_file, remote->error);
    work(session, *remote);
    return [report, remote] { report(remote); };
  };
  if (!workers_.submit(job)) report(std::make_shared<Remote>(Remote{kBusy}));
}

void RabbitApi::read_for_plan(const moving::MoveOrder& order, const Then& then) {
  const auto read = [](Session& session, Remote& remote) {
    remote.overview = session.get("overview", json::kind::object);
    remote.definitions = session.send("definitions");
    remote.nodes = session.list("nodes?columns=name,running,enabled_plugins");
    remote.queues = session.list(
        "queues?columns=vhost,name,exclusive,messages,consumers,effective_policy_definition");
    remote.connections = session.list(kConnections);
    remote.cluster_id =
        session.get("global-parameters/internal_cluster_id", json::kind::object, true);
  };
  run(order, read, then);
}

// Messages go from clients through exchanges to queues, so none is missed in this order.
void RabbitApi::read_for_comparison(const moving::MoveOrder& order, const Then& then) {
  const auto read = [](Session& session, Remote& remote) {
    remote.nodes = session.list("nodes?columns=name,running");
    remote.connections = session.list(kConnections);
    remote.stream_publishers =
        session.get("stream/publishers?columns=queue", json::kind::array, true);
    remote.exchanges =
        session.list("exchanges?disable_stats=true&columns=vhost,name,messages_delayed");
    remote.queues = session.list(
        "queues?disable_stats=true&enable_queue_totals=true&columns=vhost,name,type,exclusive,"
        "messages");
  };
  run(order, read, then);
}

void RabbitApi::read_connections(const moving::MoveOrder& order, const Then& then) {
  const auto read = [](Session& session, Remote& remote) {
    remote.connections = session.list(kConnections);
  };
  run(order, read, then);
}

void RabbitApi::grant(const moving::MoveOrder& order,
                      const std::vector<PermissionRecord>& permissions, const Then& then) {
  if (permissions.empty()) return then(std::make_shared<Remote>());
  json::array rows;
  for (const auto& [user, vhost, configure, write, read] : permissions) {
    rows.push_back(json::object{{"user", user},
                                {"vhost", vhost},
                                {"configure", configure},
                                {"write", write},
                                {"read", read}});
  }
  const std::string body = json::serialize(json::object{{"permissions", std::move(rows)}});
  run(
      order, [body](Session& session, Remote& /*remote*/) { session.send("definitions", body); },
      then);
}

}  // namespace coney::management::moving_in
