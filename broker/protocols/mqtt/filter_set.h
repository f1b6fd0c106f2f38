#pragma once
// The topic filters that feed a client's queues. Routing goes by keys, which cannot tell a dot from
// a slash, so this class decides again for each delivery, and finds the subscriptions' options.
// Filters are in their routed form (message_conversion.h). Pure.

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "broker/protocols/mqtt/filter_load.h"
#include "broker/protocols/mqtt/message_conversion.h"
#include "broker/protocols/mqtt/pattern_index.h"
#include "broker/topology/catalog.h"

namespace coney {

class FilterSet {
 public:
  struct Subscription {
    mqtt::SubscriptionOptions options;
    BindingPtr binding;
  };
  // The queue that a message comes from.
  enum class Source : std::uint8_t { kQos0, kQos1, kShared };
  struct Match {
    bool is_wanted = true;
    std::uint8_t qos = 0;  // The highest that is granted.
    bool retain_as_published = false;
    boost::container::small_vector<std::uint32_t, 2> ids{};
  };

  // Returns null if there is no such subscription.
  const Subscription* find(std::string_view filter) const;
  void put(const std::string& filter, Subscription subscription);
  void erase(std::string_view filter);
  const FilterLoad& load() const { return load_; }
  bool has_no_local() const { return no_local_ != 0; }

  // A message that matches no filter in any way is wanted: it comes from a binding that an operator
  // has added, or from a subscription that has ended since. With `by_key`, a message of MQTT is
  // matched like any other. Unless `each` is null, it gets the options of all subscriptions that
  // match.
  Match match(const MqttView& message, Source source, std::string_view client_id, bool by_key,
              std::vector<mqtt::SubscriptionOptions>* each = nullptr) const;

 private:
  using Filters = std::map<std::string, Subscription, std::less<>>;

  void add_to_index(const Filters::value_type& added);
  void count(std::string_view filter, const mqtt::SubscriptionOptions& options, int change);

  Filters literals_;  // These match one topic, which their key expresses.
  Filters patterns_;
  std::unique_ptr<PatternIndex<Filters::value_type>> index_;  // Null while the patterns are few.
  FilterLoad load_;
  int no_local_ = 0;
  int unusual_ = 0;  // Subscriptions about which the queue and the key do not say everything.
};

}  // namespace coney
