#include "mgmt-ui/features/alerts/reporter_choice.h"

#include "broker/services/duty.h"
#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/views/cluster/node_call.h"

namespace coney::management::alerts {
namespace {

constexpr std::uint64_t kTicksPerQuestion = 3, kTicksOfSilence = 20;

}  // namespace

NodeRequest own_request(const std::vector<std::string>& path, Query query) {
  Request request{
      .path = {"api", "coney"}, .query = std::move(query), .peer = {.local_user = "reporter"}};
  request.path.insert(request.path.end(), path.begin(), path.end());
  return {std::move(request), "reporter", {}};
}

void ReporterChoice::tick() {
  ++ticks_;
  std::erase_if(peers_, [this](const auto& peer) {
    return !catalog_.nodes().contains(peer.first) || !services_.is_connected(peer.first);
  });
  for (const NodeNumber number : NodeCall(services_, catalog_).others()) {
    if (!services_.is_connected(number)) continue;
    Peer& peer = peers_[number];
    if (ticks_ - peer.heard_at > kTicksOfSilence) peer.started_at.reset();
    if (ticks_ < peer.ask_at) continue;
    peer.ask_at = ticks_ + (peer.started_at ? kTicksPerQuestion : 1);
    ask(number);
  }
}

void ReporterChoice::ask(NodeNumber node) {
  const auto take = [this, node](const std::optional<Answer>& answer) {
    const auto found = peers_.find(node);
    if (!answer || answer->status != 200 || found == peers_.end()) return;
    const boost::json::value body = body_of(answer);
    const auto started_at = static_cast<std::int64_t>(findings::Row(body)["started_at"].number());
    if (std::exchange(found->second.started_at, started_at) != started_at) ++arrivals_;
    found->second.heard_at = ticks_;
  };
  services_.ask_node(node, own_request({"findings", "reporter"}), take);
}

std::optional<NodeNumber> ReporterChoice::other_reporter() const {
  constexpr NodeNumber kThisNode{};
  Duty duty = Duty::by_seniority();
  duty.add({kThisNode, started_at_, services_.config().node_name});
  for (const auto& [number, peer] : peers_) {
    if (peer.started_at && services_.is_connected(number))
      duty.add({number, *peer.started_at, catalog_.node_name(number)});
  }
  const std::optional<NodeNumber> holder = duty.holder();
  return holder == kThisNode ? std::nullopt : holder;
}

bool ReporterChoice::has_majority() const {
  return 2 * (peers_.size() + 1) > catalog_.nodes().size();
}

}  // namespace coney::management::alerts
