// Clients whom a web application or a token admits. The application answers some users late,
// wrongly or never. Whatever it does, nothing is allowed that it has not allowed, and a channel's
// messages stay in order. A connection whose login is slow does not replace a newer one.

#include <netinet/in.h>
#include <openssl/hmac.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mgmt-ui/base/http/base64.h"
#include "tests/sim/cluster/activities/wrong_clock.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/mqtt_client.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {
namespace {

constexpr std::uint16_t kPort = 8000;
constexpr std::string_view kSigningSecret = "of this simulated provider";

// Returns the reply, or nothing if the connection is to be closed.
std::string reply_to(std::string_view request, Dice& dice) {
  const auto has = [request](std::string_view part) { return request.find(part) != request.npos; };
  if (constexpr std::string_view kMoved = "GET /moved"; request.starts_with(kMoved)) {
    const std::string_view rest = request.substr(kMoved.size());
    return fmt::format("HTTP/1.1 307 Moved\r\nLocation: {}\r\nContent-Length: 0\r\n\r\n",
                       rest.substr(0, rest.find(' ')));
  }
  std::string status = "200 OK", body = has("forbidden") ? "deny" : "allow";
  if (has("username=unlucky") && dice.one_in(4)) {
    sleep(pick<Time>(dice, {0s, 300ms, 5s}));
    if (dice.one_in(3)) return "";
    if (dice.one_in(2)) std::tie(status, body) = std::pair("500 Error", "allow");
  }
  return fmt::format("HTTP/1.1 {}\r\nContent-Length: {}\r\n\r\n{}", status, body.size(), body);
}

void wait_while_held(World& world, std::string_view request) {
  const auto held = std::ranges::find_if(world.held_logins, [request](const auto& each) {
    return request.find(each.first) != request.npos;
  });
  if (held == world.held_logins.end()) return;
  held->second = true;
  for (const std::string user = held->first; world.held_logins.contains(user);) sleep(10ms);
}

void serve_connection(World& world, int fd, Dice dice) {
  std::string request, piece(4096, '\0');
  for (ssize_t count = 0; (count = ::recv(fd, piece.data(), piece.size(), 0)) > 0;) {
    if (!request.append(piece, 0, static_cast<std::size_t>(count)).ends_with("\r\n\r\n")) continue;
    wait_while_held(world, request);
    const std::string reply = reply_to(std::exchange(request, {}), dice);
    if (reply.empty()) break;
    ::send(fd, reply.data(), reply.size(), MSG_NOSIGNAL);
  }
  ::close(fd);
}

void start_application(World& world, Dice& dice) {
  if (std::exchange(world.has_login_application, true)) return;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(kPort)};
  if (::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener, 128) != 0)
    os::scheduler().stop("the login application cannot listen");
  World::start_thread("login application", [&world, listener, seed = dice.next()] {
    Dice own(seed);
    for (int fd = 0; (fd = ::accept(listener, nullptr, nullptr)) >= 0;) {
      World::start_thread("login application", [&world, fd, its = own.next()] {
        serve_connection(world, fd, Dice(its));
      });
    }
  });
}

// Publishes with new and known keys, and expects the messages back in their order.
void publish_in_order(Client& client, Dice& dice) {
  const std::string queue(
      client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.exclusive = true}).queue);
  const std::string prefix = fresh_name(dice, "login"), pattern = prefix + ".#";
  client.call<amqp::QueueBindOk>(
      amqp::QueueBind{.queue = queue, .exchange = "amq.topic", .routing_key = pattern});
  const auto received = std::make_shared<std::uint64_t>(0);
  client.on_delivery = [received](const Delivery& delivery) {
    if (delivery.body != std::to_string((*received)++))
      violate(3, "message {} has overtaken another while its key was checked", delivery.body);
  };
  client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue, .no_ack = true});
  const std::uint64_t count = dice.between(1, 20);
  for (std::uint64_t n = 0; n != count; ++n) {
    const std::string key = fmt::format("{}.{}", prefix, dice.below(6));
    client.publish({.exchange = "amq.topic", .routing_key = key}, {}, std::to_string(n));
  }
  client.call<amqp::BasicQosOk>(amqp::BasicQos{});
  client.serve(now() + 3s, [&] { return *received == count; });
}

// Ends with Closed.
[[noreturn]] void try_forbidden(Client& client, Dice& dice) {
  if (dice.one_in(2)) {
    client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = "forbidden", .exclusive = true});
  } else {
    client.publish({.exchange = "amq.topic", .routing_key = "forbidden"}, {}, "");
    client.call<amqp::BasicQosOk>(amqp::BasicQos{});
  }
  violate(11, "{} has allowed what the login backend forbids", client.node().name());
}

void log_in_by_application(World& world, Dice& dice) {
  start_application(world, dice);
  for (std::uint64_t n = dice.between(1, 4); n != 0; --n) {
    const std::string user = pick(dice, {"lucky", "lucky", "unlucky", "unlucky.forbidden"});
    const Time began = now();
    bool expects_refusal = user != "lucky";
    try {
      Client client(world.any_node(dice), user);
      if (user.ends_with("forbidden")) violate(11, "a user whom the backend refuses has logged in");
      publish_in_order(client, dice);
      expects_refusal = true;
      try_forbidden(client, dice);
    } catch (const Closed& closed) {
      if (!expects_refusal) world.judge(closed, began, nullptr);
    }
    sleep(os::draw(dice, 0s, 2s));
  }
}

std::string make_token(std::chrono::seconds lasts) {
  const auto encode = [](std::string_view bytes) {
    std::string text = management::encode_base64(bytes);
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
    return text.substr(0, text.find('='));
  };
  const std::string claims = fmt::format(
      R"({{"sub": "a", "aud": "r", "exp": {}, "scope": "r.configure:*/amq.* r.read:*/*/* r.write:*/*/login.*"}})",
      (std::chrono::system_clock::now().time_since_epoch() + lasts) / 1s);
  const std::string text = encode(R"({"alg": "HS256"})") + "." + encode(claims);
  std::string signature(32, '\0');
  HMAC(EVP_sha256(), kSigningSecret.data(), kSigningSecret.size(),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
       reinterpret_cast<unsigned char*>(signature.data()), nullptr);
  return text + "." + encode(signature);
}

void log_in_by_token(World& world, Dice& dice) {
  start_application(world, dice);
  const Time began = now();
  bool expects_close = false;
  try {
    Client client(world.any_node(dice), "forbidden", make_token(600s));
    publish_in_order(client, dice);
    expects_close = true;
    if (dice.one_in(2)) try_forbidden(client, dice);
    client.call<amqp::ConnectionUpdateSecretOk>(
        amqp::ConnectionUpdateSecret{.new_secret = make_token(2s)}, 0);
    client.serve(now() + 4s);
    if (world.is_calm_since(began)) violate(11, "a connection has outlived its token");
  } catch (const Closed& closed) {
    if (!expects_close && !world.has_moved_clocks) world.judge(closed, began, nullptr);
  }
}

// Starts a client with Clean Start whose login is held. It may give up before it has an answer.
os::Thread& start_held_login(World& world, Dice& dice, mqtt::Connect connect) {
  connect.is_clean = true;
  connect.user = connect.client_id;
  world.held_logins[connect.user] = false;
  const Time patience = pick<Time>(dice, {100ms, 15s, 15s});
  return World::start_thread("held login", [&node = world.any_node(dice), connect, patience] {
    try {
      const MqttClient client(node, connect, nullptr, patience);
    } catch (const Closed& closed) {
      trace(Verbosity::kLogs, "is not connected: {}", closed.text);
    }
  });
}

// Returns whether the broker has acknowledged the session.
bool begin_session(World& world, Node& node, const mqtt::Connect& connect) {
  const Time began = now();
  try {
    MqttClient(node, connect).subscribe(connect.client_id, 1);
    return true;
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
    return false;
  }
}

void expect_session(World& world, Node& node, const mqtt::Connect& connect) {
  const Time began = now();
  try {
    if (!MqttClient(node, connect).is_session_present() &&
        !world.may_have_lost(session_queue(world, connect)))
      violate(16, "an older CONNECT has ended the session of {}", connect.client_id);
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
  }
}

// `meanwhile` is called when the newer connection has been answered, and the older one still waits.
void overtake_held_login(World& world, Dice& dice, const std::function<void()>& meanwhile) {
  start_application(world, dice);
  const mqtt::Connect connect = lasting_client(dice, "overtaker");
  note("connects as {} while an earlier login waits", connect.client_id);
  os::Thread& older = start_held_login(world, dice, connect);
  const bool& is_held = world.held_logins.at(connect.client_id);
  while (!is_held && !older.fiber.has_ended()) sleep(10ms);
  const bool has_arrived = is_held;
  sleep(pick<Time>(dice, {150ms, 600ms}));  // CONNECTs within 0.1 s count as simultaneous.
  const bool has_session = has_arrived && begin_session(world, world.any_node(dice), connect);
  meanwhile();
  world.held_logins.erase(connect.client_id);
  World::join(older);
  sleep(1s);
  if (has_session) expect_session(world, world.any_node(dice), connect);
}

void overtake_login(World& world, Dice& dice) {
  overtake_held_login(world, dice, [] {});
}

void overtake_login_with_wrong_clock(World& world, Dice& dice) {
  const Disturbance disturbance(world);
  Node& node = world.any_node(dice);
  auto wrong = std::make_unique<WrongClock>(world, node, pick<Time>(dice, {-1h, -5s, 5s, 1h}));
  overtake_held_login(world, dice, [&] {
    if (dice.one_in(2)) wrong.reset();
  });
}

constexpr Activity kMqttLogins[] = {
    {"overtake a login", 1, 0, overtake_login},
    {"overtake a login with a wrong clock", 2, Activity::kIsFault, overtake_login_with_wrong_clock},
};

constexpr Activity kLogins[] = {
    {"log in by application", 2, 0, log_in_by_application},
    {"log in by token", 1, 0, log_in_by_token},
};

}  // namespace

std::span<const Activity> login_activities() {
  return kLogins;
}

std::span<const Activity> mqtt_login_activities() {
  return kMqttLogins;
}

std::string login_configuration(Dice& dice) {
  const std::string_view backend = pick(dice, {"http", "cache"});
  std::string text = fmt::format(
      "auth_backends.1 = internal\nauth_backends.2 = oauth2\nauth_backends.3 = {}\n"
      "auth_cache.cached_backend = http\nauth_http.request_timeout = 2000\n"
      "auth_oauth2.resource_server_id = r\n"
      R"(auth_oauth2.inline_signing_keys.default = {{"kty": "MAC", "value": "{}"}})"
      "\n",
      backend, kSigningSecret);
  for (const char* path : {"user", "vhost", "resource", "topic"})
    text += fmt::format("auth_http.{0}_path = http://10.0.0.1:{1}/{0}\n", path, kPort);
  if (backend == "http") return text;
  // A token's user also needs the consent of the application, which has moved one of its paths.
  return text + fmt::format(
                    "auth_backends.2.authz.1 = oauth2\nauth_backends.2.authz.2 = cache\n"
                    "auth_http.vhost_path = http://10.0.0.1:{}/moved/vhost\n",
                    kPort);
}

}  // namespace coney::sim::cluster
