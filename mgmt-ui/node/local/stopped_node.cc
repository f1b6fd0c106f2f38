#include "mgmt-ui/node/local/stopped_node.h"

#include <signal.h>

#include <boost/asio/executor_work_guard.hpp>

#include "broker/base/log/log.h"
#include "broker/cluster/joining.h"
#include "broker/cluster/reset_losses.h"
#include "broker/server/signals.h"
#include "broker/topology/change_audit.h"
#include "mgmt-ui/features/audit/audit_log.h"
#include "mgmt-ui/node/local/idle_api.h"
#include "mgmt-ui/node/local/local_door.h"
#include "persistence/directory/data_directory.h"

namespace coney::management {
namespace {

namespace asio = boost::asio;
using log::Category;

constexpr std::chrono::milliseconds kSignalCheck{100};

}  // namespace

class StoppedNode::State final : private Services {
 public:
  State(const Config& config, LocalDoor& door, std::string start_failure)
      : config_(config), door_(door), start_failure_(std::move(start_failure)) {
    auto data = DataDirectory::open(config.data_dir);
    if (data) {
      data_.emplace(std::move(*data));
    } else {
      log::error(Category::kStorage, "{}", data.error().message);
    }
  }
  ~State() override { door_.release(); }

  Next wait() {
    api_.serve(door_);
    const auto work = asio::make_work_guard(api_.loop());
    while (!starting_ && !ending_) {
      api_.loop().restart();
      api_.loop().run_for(kSignalCheck);
      const int signal = wait_for_signal(std::chrono::milliseconds(0));
      if (signal == SIGTERM || signal == SIGINT) return Next::kEnd;
      if (signal == SIGHUP) log::reopen();
    }
    api_.loop().restart();
    api_.loop().poll();  // the answer goes out
    return ending_ ? Next::kEnd : Next::kStart;
  }

 private:
  const Config& config() const override { return config_; }
  void submit(TopologyCommand, Then) override {}  // none of the paths does
  App app() const override { return starting_ ? App::kStarting : App::kStopped; }
  std::string start_failure() const override { return start_failure_; }
  void stop_node() override {
    ending_ = true;
    api_.loop().stop();
  }
  void start_app() override {
    start_failure_.clear();
    starting_ = true;
    api_.loop().stop();
  }
  std::variant<QueueLosses, std::string> losses_of_join() override {
    if (!data_) return "the node could not open its data directory";
    return coney::losses_of_join(*data_);
  }
  std::optional<std::string> join_cluster(const std::string& node, const ActorPtr& actor) override {
    if (!data_) return "the node could not open its data directory";
    const auto found = losses_of_join();
    if (auto failure = coney::join_cluster(config_, *data_, node)) return failure;
    if (const auto* losses = std::get_if<QueueLosses>(&found)) record_losses(actor, *losses);
    return std::nullopt;
  }
  std::variant<MajorityLoss, std::string> look_at_majority() override {
    if (!data_) return "the node could not open its data directory";
    return coney::look_at_majority(*data_);
  }
  std::optional<std::string> recover_majority() override {
    if (!data_) return "the node could not open its data directory";
    return coney::recover_majority(*data_);
  }
  std::variant<QueueLosses, std::string> losses_of_reset() override {
    if (!data_) return "the node could not open its data directory";
    return coney::losses_of_reset(config_, *data_);
  }
  std::optional<std::string> reset(bool force, const ActorPtr& actor,
                                   const QueueLosses& losses) override {
    if (!data_) return "the node could not open its data directory";
    if (!force) {
      if (auto failure = leave_cluster(config_, *data_, losses)) return failure;
    }
    auto cleared = data_->clear();
    if (!cleared) return cleared.error().message;
    record_losses(actor, losses);
    return std::nullopt;
  }

  // These become the first entries of the erased node's audit log.
  void record_losses(const ActorPtr& actor, const QueueLosses& losses) const {
    std::vector<AuditEvent> events;
    for (const QueueLoss& loss : losses)
      events.push_back(loss_event(actor, config_.node_name, loss));
    if (const auto written = audit_while_stopped(config_, events, wall_milliseconds()); !written)
      log::error(Category::kStorage, "{}", written.error().message);
  }

  const Config& config_;
  LocalDoor& door_;
  std::string start_failure_;
  bool starting_ = false, ending_ = false;
  std::optional<DataDirectory> data_;
  IdleApi api_{*this};
};

StoppedNode::StoppedNode(const Config& config, LocalDoor& door, std::string start_failure)
    : state_(std::make_unique<State>(config, door, std::move(start_failure))) {}
StoppedNode::~StoppedNode() = default;

StoppedNode::Next StoppedNode::wait() {
  return state_->wait();
}

}  // namespace coney::management
