#pragma once
// What MqttService tells about retained messages and sessions. Plain values.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/model/message/message.h"
#include "persistence/stored_ids.h"

namespace coney {

struct RetainedQuery {
  std::string vhost;
  std::string filter;
  std::string from{};            // `next` of the previous page.
  bool takes_any_order = false;  // Otherwise the messages come in the order of their topics.
};
struct RetainedMessage {
  std::string topic;
  MessageRef message;  // As it was published, with an MqttTrailer.
};
// A page may be empty and still have a next one.
struct RetainedPage {
  std::vector<RetainedMessage> messages{};
  std::optional<std::string> next{};
};

// One child of a node in the tree of the retained messages' topics.
struct RetainedBranch {
  std::string level;
  bool has_message = false;    // The child's own topic has a retained message.
  std::uint64_t messages = 0;  // Those of the child and of all topics below it.
  std::uint64_t bytes = 0;     // What they take in the store.
};

struct SessionSummary {
  std::string client_id;
  bool is_connected = false;
  NodeNumber node{};         // Of the last connection; 0 outside a cluster.
  std::uint32_t expiry = 0;  // Seconds from the end of the connection; UINT32_MAX is never.
  std::optional<std::string> will_topic{};
  std::vector<std::string> shared_filters{};  // Each is "$share/GROUP/FILTER".
};

}  // namespace coney
