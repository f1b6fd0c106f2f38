#include "broker/cluster/inquiry.h"

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "broker/cluster/listen.h"
#include "broker/cluster/name_lookups.h"

namespace coney {
namespace {

using boost::asio::ip::tcp;
using namespace std::chrono_literals;

using Clock = std::chrono::steady_clock;

constexpr auto kBeat = 250ms;
constexpr auto kLongestDial = 1s;  // A host that is down does not even refuse the connection.
constexpr auto kLongestLookup = 3s;
constexpr auto kDialAnew = 5s;  // The host may have come up, or may have another address by now.

}  // namespace

class Inquiry::Impl final : public LinkOwner {
 public:
  Impl(const LinkSettings& place, const JoinRequest& request)
      : place_(place), request_(encode(request)) {
    tick();
  }

  void ask(const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) {
      if (const auto [asked, is_new] = asked_.try_emplace(node); is_new) dial(node, asked->second);
    }
  }

  std::optional<std::string> listen() {
    if (auto failure = listen_for_links(acceptor_, place_.listen_host, place_.port)) return failure;
    accept();
    return std::nullopt;
  }
  void answer_with(std::function<JoinAnswer(const JoinRequest&)> answer) {
    answer_ = std::move(answer);
  }
  void run(std::chrono::milliseconds time) { context_.run_for(time); }

  std::map<std::string, JoinAnswer> answers() const {
    std::map<std::string, JoinAnswer> answers;
    for (const auto& [name, node] : asked_) {
      if (node.answer) answers[name] = *node.answer;
    }
    return answers;
  }
  bool expects_answer() const {
    return std::ranges::any_of(asked_, [now = Clock::now()](const auto& each) {
      const Asked& node = each.second;
      if (!node.was_looked_up) return now < node.added_at + kLongestLookup;
      return node.link ? !node.answer : node.dialling && now < node.dialled_at + kLongestDial;
    });
  }
  bool suspects_cluster() const {
    return std::ranges::any_of(asked_, [](const auto& each) {
      const Asked& node = each.second;
      return node.accepts && !(node.answer && node.answer->kind == JoinAnswer::Kind::kUndecided);
    });
  }
  bool has_mute_listener() const {
    return std::ranges::any_of(
        asked_, [](const auto& each) { return each.second.accepts && !each.second.answer; });
  }
  std::set<std::string> take_callers() { return std::exchange(callers_, {}); }
  std::vector<AwaitedNode> nodes() const {
    std::vector<AwaitedNode> nodes;
    nodes.reserve(asked_.size());
    for (const auto& [name, node] : asked_) {
      nodes.push_back({name, node.is_reachable(), node.state()});
    }
    return nodes;
  }

  bool admits_old_handshake(const LinkGreeting&) override {
    return std::ranges::any_of(asked_, [](const auto& each) {
      const auto& link = each.second.link;
      return link && link->is_open() && link->peer().version < link_version::kEncryption;
    });
  }
  bool link_opened(const std::shared_ptr<Link>& link) override {
    if (node_of(*link)) link->send(request_);
    return link->peer().lane == kJoinLane;
  }
  void link_closed(Link& link, const std::string& reason) override {
    std::erase_if(askers_, [&link](const auto& each) { return each.get() == &link; });
    Asked* node = node_of(link);
    if (!node) return;
    node->link.reset();
    node->answer.reset();
    node->trouble = reason;
  }
  void link_received(Link& link, Payload message) override {
    Asked* node = node_of(link);
    if (!node) {
      const auto request = decode_join_request(*message);
      if (request && request->kind == JoinRequest::Kind::kJoin) callers_.insert(request->name);
      if (request && answer_) return link.send(encode(answer_(*request)));
      return link.send(encode(JoinAnswer{JoinAnswer::Kind::kUndecided}));
    }
    node->answer = decode_join_answer(*message);
    node->ask_again = true;
  }

 private:
  struct Asked {
    std::shared_ptr<Link> link;
    std::optional<JoinAnswer> answer;
    bool was_looked_up = false;  // The name server has answered at least once.
    bool dialling = false;
    Clock::time_point added_at = Clock::now(), dialled_at;
    std::weak_ptr<tcp::socket> call;  // The connection attempt that is under way.
    bool accepts = false;             // The latest finished attempt has succeeded.
    bool ask_again = false;
    std::string trouble;  // Why the latest attempt or link has failed.

    bool is_reachable() const { return link && link->is_open(); }
    std::string state() const {
      if (!is_reachable()) {
        if (!trouble.empty()) return trouble;
        return was_looked_up ? "the host does not answer" : "the name server does not answer";
      }
      if (!answer) return "it runs, but has not answered yet";
      if (answer->kind == JoinAnswer::Kind::kUndecided) return "it is in no cluster yet";
      if (answer->kind == JoinAnswer::Kind::kDone) return "it runs";
      return "it refuses this node" + (answer->reason.empty() ? "" : ": " + answer->reason);
    }
  };

  Asked* node_of(const Link& link) {
    for (auto& [name, node] : asked_) {
      if (node.link.get() == &link) return &node;
    }
    return nullptr;
  }

  std::shared_ptr<Link> make_link(tcp::socket socket, bool dials) {
    auto link = std::make_shared<Link>(std::move(socket), *this, place_,
                                       LinkGreeting{.lane = kJoinLane}, dials);
    link->start();
    return link;
  }

  void accept() {
    is_accepting_ = true;
    acceptor_.async_accept([this](const auto& error, tcp::socket socket) {
      is_accepting_ = false;
      if (error) return;  // tick() tries again.
      askers_.push_back(make_link(std::move(socket), false));
      accept();
    });
  }

  void dial(const std::string& name, Asked& node) {
    node.dialling = true;
    lookups_.resolve(host_of(name), place_.port_of(name),
                     [this, &node](const NameLookups::Found& found) {
                       node.was_looked_up = true;
                       found.error ? end_dial(node, found.error) : connect(node, found.endpoints);
                     });
  }

  void connect(Asked& node, const std::vector<tcp::endpoint>& places) {
    node.dialled_at = Clock::now();
    auto socket = std::make_shared<tcp::socket>(context_);
    node.call = socket;
    boost::asio::async_connect(*socket, places, [this, &node, socket](auto error, const auto&) {
      if (!socket->is_open()) error = boost::asio::error::timed_out;  // tick() has given up.
      end_dial(node, error);
      if (!error) node.link = make_link(std::move(*socket), true);
    });
  }

  static void end_dial(Asked& node, const boost::system::error_code& error) {
    node.dialling = false;
    node.accepts = !error;
    if (error) node.trouble = error.message();
  }

  void tick() {
    if (acceptor_.is_open() && !is_accepting_) accept();
    for (auto& [name, node] : asked_) {
      if (!node.link && !node.dialling) dial(name, node);
      if (const auto call = node.call.lock(); call && Clock::now() > node.dialled_at + kDialAnew) {
        boost::system::error_code ignored;
        call->close(ignored);
      }
      if (const auto link = node.link) {
        if (std::exchange(node.ask_again, false)) link->send(request_);
        link->tick();
      }
    }
    for (const auto& link : std::vector(askers_)) link->tick();
    timer_.expires_after(kBeat);
    timer_.async_wait([this](const auto& error) {
      if (!error) tick();
    });
  }

  const LinkSettings place_;
  const std::string request_;
  boost::asio::io_context context_{1};
  std::map<std::string, Asked> asked_;
  std::vector<std::shared_ptr<Link>> askers_;
  std::set<std::string> callers_;
  std::function<JoinAnswer(const JoinRequest&)> answer_;
  bool is_accepting_ = false;
  NameLookups lookups_{context_};
  tcp::acceptor acceptor_{context_};
  boost::asio::steady_timer timer_{context_};
};

Inquiry::Inquiry(const LinkSettings& place, const JoinRequest& request)
    : impl_(std::make_unique<Impl>(place, request)) {}
Inquiry::~Inquiry() = default;

void Inquiry::ask(const std::vector<std::string>& nodes) {
  impl_->ask(nodes);
}

std::optional<std::string> Inquiry::listen() {
  return impl_->listen();
}
void Inquiry::answer_with(std::function<JoinAnswer(const JoinRequest&)> answer) {
  impl_->answer_with(std::move(answer));
}
void Inquiry::run(std::chrono::milliseconds time) {
  impl_->run(time);
}
std::map<std::string, JoinAnswer> Inquiry::answers() const {
  return impl_->answers();
}
bool Inquiry::expects_answer() const {
  return impl_->expects_answer();
}
bool Inquiry::suspects_cluster() const {
  return impl_->suspects_cluster();
}
bool Inquiry::has_mute_listener() const {
  return impl_->has_mute_listener();
}
std::set<std::string> Inquiry::take_callers() {
  return impl_->take_callers();
}
std::vector<AwaitedNode> Inquiry::nodes() const {
  return impl_->nodes();
}

}  // namespace coney
