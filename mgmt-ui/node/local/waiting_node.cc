#include "mgmt-ui/node/local/waiting_node.h"

#include <pthread.h>
#include <unistd.h>

#include <boost/asio/executor_work_guard.hpp>
#include <csignal>

#include "broker/config/config.h"
#include "broker/server/server.h"

namespace coney::management {

WaitingNode::WaitingNode(const Config& config, Server& server, LocalDoor& door, ClusterWait wait)
    : config_(config), server_(server), wait_(std::move(wait)) {
  api_.serve(door);
  thread_ = std::thread([this] {
    ::pthread_setname_np(::pthread_self(), "waiting-node");
    const auto work = boost::asio::make_work_guard(api_.loop());
    api_.loop().run();
  });
}

WaitingNode::~WaitingNode() {
  api_.loop().stop();
  thread_.join();
}

void WaitingNode::update(const ClusterWait& wait) {
  std::lock_guard lock(mutex_);
  wait_ = wait;
}

std::optional<ClusterWait> WaitingNode::cluster_wait() const {
  std::lock_guard lock(mutex_);
  return wait_;
}

void WaitingNode::stop_node() {
  ::kill(::getpid(), SIGTERM);
}

void WaitingNode::stop_app() {
  server_.pause();
}

}  // namespace coney::management
