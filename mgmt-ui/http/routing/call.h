#pragma once
// One request on its way through a handler: the request, who asks, what the names in the path are,
// and what there is to answer it with. Lives until it is answered.

#include <boost/json/value.hpp>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "mgmt-ui/base/http/answer.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/http/access/gate.h"
#include "mgmt-ui/views/directory/directory.h"
#include "mgmt-ui/views/directory/snapshots.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

// Of the nodes that have answered with success; null: without a body.
using NodeAnswers = std::map<NodeNumber, boost::json::value>;

struct Call {
  Request request;
  Caller caller;
  const Directory& directory;
  Services& services;
  Gate& gate;
  Snapshots& snapshots;
  std::vector<std::pair<std::string_view, std::size_t>> names;  // in the pattern: path segment
  // The statistics have all that had happened when the request came: a client that had connected is
  // there, one that had left is not.
  bool is_current = false;
  // By another node: this one answers for itself alone, and asks no others.
  bool is_passed_on = false;
  // What the other nodes have answered, if the route is one for at_all_nodes().
  NodeAnswers others{};
  // The keys of the questions that may() has had no answer for, and of those that it has allowed.
  mutable std::set<std::string> unanswered{}, granted{};

  // Answers a GET of the same caller; the target begins with "/api/". For handlers that combine
  // what other routes show.
  std::function<void(const Call& call, std::string target, const Respond& then)> get_other{};
  // Checks the login, the tags and the vhost as for a new request, and brings `caller` up to date.
  // The call has to live until `then` is called, which may be at once.
  std::function<void(Call& call, const ThenLogin& then)> check_login{};

  ActorPtr actor() const { return actor_of(caller.name, request); }
  // What {name} in the pattern stands for. REQUIRES: it is in the pattern.
  const std::string& name(std::string_view name) const;
  const Catalog& catalog() const { return directory.catalog(); }
  const Config& config() const { return services.config(); }

  // The vhost that the path names, null when there is none.
  const Vhost* vhost() const { return directory.find_vhost(name("vhost")); }
  // May the caller see the objects in a vhost? That takes permissions there, or an administrator.
  bool sees(std::string_view vhost) const;
  // May the caller see the vhost itself, with its totals, limits and clients? The tag monitoring
  // allows this for every vhost.
  bool monitors(std::string_view vhost) const { return caller.is_monitoring() || sees(vhost); }
  // May the caller do this, as over AMQP? If a login backend's server has to be asked, this is
  // false for now: the handler's reply is dropped, and the handler is called again with the answer.
  bool may(const Question& question) const;
  // Calls `then` when may() has answers to the questions that are `unanswered`.
  void ask_backend(const std::function<void()>& then) const;
  // Runs `checks` until may() has had an answer for each, and then calls `then`.
  void decide(const std::function<void()>& checks, const std::function<void()>& then) const;
  // Goes on after a refusal, so that a backend gets all questions at once.
  bool may_all(const Permits::Questions& questions) const;
  bool may_use(std::string_view vhost) const { return may(vhost_question(vhost)); }
  bool may_use_queue(std::string_view vhost, Access access, std::string_view name) const {
    return may({Question::Kind::kQueue, vhost, access, name});
  }
  bool may_use_exchange(std::string_view vhost, Access access, std::string_view name) const {
    return may({Question::Kind::kExchange, vhost, access, permission_name_of_exchange(name)});
  }
  Question vhost_question(std::string_view vhost) const {
    return {.vhost = vhost, .client = request.peer.socket_address()};
  }
};

// A handler answers at once, or it starts something and answers when that is done.
using Later = std::function<void(Respond)>;
using Reply = std::variant<Answer, Later>;
// The call outlives the answer.
using Handler = Reply (*)(Call& call);

// Responds with the reply that `make` returns, or with 500 if it throws.
void respond_with(const std::function<Reply()>& make, const Respond& respond);

// Services::submit() for the caller: what is changed in users, permissions, vhosts, policies and
// the like is logged with who did it and from where.
void submit_logged(Call& call, TopologyCommand command, Services::Then then);

// Submits a command and makes the answer from the topology's. `make` is called when the command was
// carried out; the default is put_answer(existed). What was refused goes through refusal_answer().
using MakeAnswer = std::function<Answer(const TopologyAnswer&)>;
Reply carry_out(Call& call, TopologyCommand command, MakeAnswer make = {});
inline Answer without_content(const TopologyAnswer&) {
  return no_content();
}
// The same, and what was refused is the handler's, too.
Reply submit(Call& call, TopologyCommand command, MakeAnswer make);

// As RabbitMQ answers it: 404 for vhosts that do not exist, 400 for the rest.
Answer refusal_answer(const TopologyAnswer& answer);
Answer error_answer(const ProtocolError& error);

}  // namespace coney::management
