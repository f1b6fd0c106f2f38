#pragma once
// The few routes of a node that serves no clients, behind the local door: the node's state, and
// what stops, starts or resets the node. Used by the thread that runs loop().

#include <boost/asio/io_context.hpp>
#include <memory>

#include "mgmt-ui/http/server/http_server.h"

namespace coney::management {

class LocalDoor;

class IdleApi {
 public:
  // `services` outlives this object.
  explicit IdleApi(Services& services);
  // REQUIRES: the door has been released, or has another receiver.
  ~IdleApi() { loop_.reset(); }

  // Logs a failure, because the node can do without the door.
  void serve(LocalDoor& door);
  boost::asio::io_context& loop() { return *loop_; }

 private:
  // Its handlers refer to the other members, so it is destroyed first.
  std::unique_ptr<boost::asio::io_context> loop_;
  Directory directory_;
  Api api_;
  HttpServer http_;
};

}  // namespace coney::management
