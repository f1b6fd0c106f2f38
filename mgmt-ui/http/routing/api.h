#pragma once
// The HTTP API without HTTP: requests in, answers out. A request comes in two parts, so that its
// body is taken only from whom it may be taken from, and only as much as the endpoint reads:
//
//   api.admit(head, then);                            // an answer, or a call that may go on
//   call->request.body = ...;                         // at most max_body bytes
//   api.carry_out(std::move(call), respond);          // respond is called once, maybe at once
//
// Used by the management's thread; everything given outlives the answers.

#include <chrono>
#include <memory>
#include <variant>

#include "mgmt-ui/http/access/gate.h"
#include "mgmt-ui/http/routing/route_table.h"
#include "mgmt-ui/views/directory/snapshots.h"

namespace coney::management {

class Api {
 public:
  using Now = std::chrono::steady_clock::time_point (*)();
  Api(const Directory& directory, Services& services, RouteTable routes,
      Now now = std::chrono::steady_clock::now);

  // A client's request begins with this, because the client may just have created or deleted
  // something with another protocol. admit() does not wait: the live feed measures what it takes.
  void await_directory(std::function<void()> then) { services_.await_directory(std::move(then)); }

  struct Admitted {
    std::shared_ptr<Call> call;
    const Operation* operation;
    std::size_t max_body;
    std::string allow;
    const Route* audited = nullptr;  // Is set at the node that a client has sent the request to.

    LoginCheck login_check() const {
      return [held = call](const ThenLogin& then) { held->check_login(*held, then); };
    }
  };
  // Route, method, login, tags and vhost. `head`: all but path, query and body.
  // `then` is called at once, unless a login backend's server has to be asked.
  using Admission = std::variant<Answer, Admitted>;
  void admit(Request head, const std::function<void(Admission)>& then);
  void carry_out(Admitted admitted, Respond respond);
  // Both at once, for another node.
  void answer_node(NodeRequest asked, Respond respond);

  // Once a second.
  void tick();

  // Lets go of requests that wait for something of its own. REQUIRES: none comes any more.
  void stop() {
    snapshots_.forget();
    gate_.stop();
  }

  LoginSessions& logins() { return gate_.sessions(); }
  const RouteTable& routes() const { return routes_; }

 private:
  std::shared_ptr<Call> make_call(const Route& route, Request request, Caller caller);
  void check_login(const Operation& operation, Call& call, const ThenLogin& then);
  void get_other(const Call& call, std::string target, const Respond& then);
  Need need_of(const Operation& operation, const Request& request) const;
  Admission admit_caller(const Route& route, const Request& request, Gate::Checked checked);
  static Respond retry_if_not_found(const Operation& operation, std::shared_ptr<Call> call,
                                    Respond respond);
  static void call_handler(const Operation& operation, Call& call, const Respond& respond);
  std::optional<Answer> check_method(const Route& route, const Request& request) const;
  Answer outside(const Request& request) const;
  bool strip_prefix(Request& request) const;
  void decorate(const Request& request, Answer& answer) const;
  void add_cors(const Request& request, Answer& answer) const;

  const Directory& directory_;
  Services& services_;
  RouteTable routes_;
  Gate gate_;
  Snapshots snapshots_;
  Now now_;
};

}  // namespace coney::management
