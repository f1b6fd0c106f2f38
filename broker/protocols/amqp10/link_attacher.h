#pragma once
// Answers a client's attach: finds or declares the node at the broker's end, checks the
// permissions, and makes the link or refuses it. It handles one attach at a time. Lives in its
// session, and is used only on the connection's shard.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/client/client_scope.h"
#include "broker/model/filter/source_filters.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "broker/protocols/amqp10/incoming_link.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/terminus.h"

namespace coney {

class LinkAttacher {
 public:
  // `session` outlives the attacher.
  explicit LinkAttacher(Amqp10Session& session);

  // Returns false if the frame is malformed.
  bool take(const amqp10::Value& fields);

 private:
  using Then = std::function<void()>;

  // ---- link_attacher.cc ----
  bool check_handle();
  void refuse(const Amqp10Error& error);
  amqp10::Attach answer() const;
  std::optional<amqp10::Address> permitted(std::optional<amqp10::Address> address,
                                           const amqp10::Symbols& capabilities);
  bool is_pair();
  void declare_own_queue(std::string_view prefix, const Then& then);
  void declare_dynamic_queue(const Then& then);
  std::optional<amqp10::Address> make_temporary_topic();
  void declare_if_missing(const std::string& queue, const Then& then);
  template <typename Terminus>
  void describe_dynamic(Terminus& terminus) const;

  // ---- link_attacher_targets.cc: the client sends ----
  void attach_target();
  void attach_to_address(const amqp10::Address& address);
  void check_target(const LinkTarget& target);
  void add_incoming(const LinkTarget& target);

  // ---- link_attacher_sources.cc: the client receives ----
  void attach_source();
  void attach_from_address(const amqp10::Address& address);
  void attach_replies();
  void attach_queue(const std::string& name);
  void subscribe(const CatalogQueue& queue, SourceFilters filters);
  std::string_view free_consumer_tag();
  void answer_source(std::string_view mode, std::string_view filters, bool is_stream);

  Amqp10Session& session_;
  ClientScope& client_;
  std::uint32_t last_serial_ = 0;

  // The present attach.
  std::string frame_;  // The views below point into it.
  amqp10::Attach attach_;
  amqp10::Source source_;
  amqp10::Target target_;
  LinkTerms terms_;
};

// RabbitMQ's description of a node that lives as long as its link.
template <typename Terminus>
void LinkAttacher::describe_dynamic(Terminus& terminus) const {
  constexpr std::string_view kDeleteOnClose{"\xc1\x16\x02\xa3\x0flifetime-policy\x00\x53\x2b\x45",
                                            24};
  terminus.address = terms_.address;
  terminus.durable = 0;
  terminus.expiry_policy = "link-detach";
  terminus.timeout = 0;
  terminus.dynamic_node_properties =
      terminus.dynamic ? amqp10::Value::of(kDeleteOnClose) : amqp10::Value();
}

}  // namespace coney
