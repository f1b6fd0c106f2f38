#include "tests/sim/cluster/protocols/amqp10_client.h"

#include "protocols/amqp10/address.h"

namespace coney::sim::cluster {
namespace {

constexpr std::uint32_t kWideWindow = 10'000;
constexpr Time kHeartbeatInterval = 10s;

v10::Options draw_connection(Dice& dice, bool is_busy) {
  return {.max_frame_size = pick(dice, {512U, 4096U, 131'072U, 131'072U}),
          .window = is_busy ? pick(dice, {1U, 5U, 100U, kWideWindow, kWideWindow}) : kWideWindow,
          .reopens_window = false,
          .first_id = pick(dice, {0U, UINT32_MAX - 20}),
          .is_pipelined = dice.one_in(2)};
}

int reply_code_of(const amqp10::Error& error) {
  using namespace amqp10::condition;
  static const std::map<std::string_view, int> kCodes{{kUnauthorizedAccess, 403},
                                                      {kNotFound, 404},
                                                      {kResourceDeleted, 404},
                                                      {kPreconditionFailed, 406},
                                                      {kInternalError, 541}};
  if (error.description.value_or("").find("in exclusive use") != std::string::npos) return 403;
  const auto found = kCodes.find(error.condition);
  return found == kCodes.end() ? 0 : found->second;
}

v10::Entries entries_of(const amqp::Table& table) {
  v10::Entries entries;
  for (const auto& [key, value] : table) {
    if (const std::string* text = value.as_string()) {
      entries.emplace_back(key, *text);
    } else if (const auto truth = value.as_bool()) {
      entries.emplace_back(key, *truth);
    } else {
      entries.emplace_back(key, value.as_integer().value_or(0));
    }
  }
  return entries;
}

}  // namespace

Amqp10Client::Amqp10Client(World& world, Node& node, std::uint64_t seed)
    : Connection(node, 5672),
      world_(world),
      dice_(seed),
      options_(draw_connection(dice_, is_busy())),
      protocol_(options_),
      next_heartbeat_(now() + kHeartbeatInterval) {
  add_proxy_header();
  await("the handshake of AMQP 1.0", [this] { return protocol_.has_begun(); });
}

void Amqp10Client::close() {
  is_closing_ = true;
  protocol_.close();
  await("close", [this] { return is_closed_; });
}

void Amqp10Client::declare(const Queue& queue) {
  manage("PUT", amqp10::queue_address(queue.name),
         {{"durable", queue.is_durable},
          {"arguments", v10::string_map(entries_of(queue.settings.arguments))}});
}

// The binding's key is the name of the queue.
void Amqp10Client::bind(const Queue& queue, const std::string& exchange) {
  manage("POST", "/bindings",
         {{"source", exchange},
          {"destination_queue", queue.name},
          {"binding_key", queue.name},
          {"arguments", v10::string_map({})}});
}

void Amqp10Client::manage(std::string_view method, const std::string& path,
                          const v10::Entries& fields) {
  if (!management_.first) management_ = protocol_.attach_management();
  protocol_.send(*management_.first, v10::management_request(method, path, fields).encoded(),
                 {.is_settled = true});
  std::deque<v10::Delivery>& answers = management_.second->deliveries;
  await(path, [&] {
    if (protocol_.brokers_window() <= 0) shut_at_ = now();
    return !answers.empty();
  });
  const v10::Delivery answer = std::move(answers.front());
  answers.pop_front();
  const std::string_view status = answer.properties().subject.value_or("");
  if (status.starts_with('2')) return;
  end({status.starts_with('5') ? 541 : 0, fmt::format("{} {}: {}", status, path, answer.body())});
}

// An alarm shuts the session's window, and a management request is a transfer.
Time Amqp10Client::excused_until() const {
  return std::max(Connection::excused_until(), std::min(shut_at_, world_.disturbed.last_held()));
}

void Amqp10Client::narrow_window(std::uint32_t transfers, Time until) {
  protocol_.open_window(transfers);
  narrow_until_ = until;
}

void Amqp10Client::steer() {
  if (!protocol_.has_begun() || is_closing_) return;
  const std::uint32_t window = is_busy() ? options_.window : kWideWindow;
  if (protocol_.window() <= window / 2 && (now() >= narrow_until_ || !is_busy()))
    protocol_.open_window(window);
  if (now() < next_heartbeat_) return;
  protocol_.output() += amqp10::kHeartbeat;
  next_heartbeat_ = now() + kHeartbeatInterval;
}

void Amqp10Client::end_by(const v10::Frame& frame) {
  const amqp10::Error error = frame.error().value_or(amqp10::Error{"no error"});
  end({reply_code_of(error),
       fmt::format("{}: {}", error.condition, error.description.value_or(""))});
}

bool Amqp10Client::take_frame() try {
  const std::optional<v10::Frame> frame = protocol_.take_frame();
  if (!frame) {
    steer();
    return false;
  }
  if (frame->is<amqp10::SaslOutcome>() && frame->as<amqp10::SaslOutcome>().code != amqp10::kSaslOk)
    end({403, "the login is refused"});
  is_closed_ = is_closing_ && frame->is<amqp10::Close>();
  if (!is_closed_ && (frame->is<amqp10::Close>() || frame->is<amqp10::End>())) end_by(*frame);
  handle(*frame);
  return true;
} catch (const std::runtime_error& error) {
  violate(8, "{} breaks a rule of AMQP 1.0: {}", node().name(), error.what());
}

}  // namespace coney::sim::cluster
