// The bindings of an exchange that chooses by their order. Each binding has as many buckets as its
// weight. After a removal, the buckets are numbered again only when they are needed.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/base/shared/lazy.h"
#include "broker/base/shared/shared_map.h"
#include "broker/base/shared/shared_vector.h"
#include "broker/model/exchange/binding_index.h"

namespace coney {

class WeightedBindings : public BindingIndex {
 public:
  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) final;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) final;
  void add_numbered(std::string_view routing_key, const amqp::Table& arguments,
                    DestinationIndex destination, BindingNumber number) final;
  void remove_numbered(std::string_view routing_key, const amqp::Table& arguments,
                       DestinationIndex destination, BindingNumber number) final;
  bool empty() const final { return shares_.empty(); }

 protected:
  // REQUIRES for both: !empty()
  std::uint64_t bucket_count() const { return table().ranges.back().end; }
  DestinationIndex owner_of(std::uint64_t bucket) const;

 private:
  struct Share {
    DestinationIndex destination = 0;
    std::uint64_t weight = 0;
  };
  // It begins where the range before it ends.
  struct Range {
    DestinationIndex destination;
    std::uint64_t end;
  };

  struct Table {
    SharedVector<Range> ranges;
    SharedSet<DestinationIndex> counted;
  };

  virtual std::uint64_t weight_of(std::string_view routing_key) const = 0;
  // Whether only the first binding of each destination has buckets.
  virtual bool counts_destinations_once() const = 0;
  void append(Table& to, const Share& share) const;
  const Table& table() const;

  SharedMap<BindingNumber, Share> shares_;
  BindingNumber last_ = 0;
  std::optional<Table> table_;  // Without it, renumbered_ counts.
  Shared<Lazy<Table>> renumbered_ = Shared<Lazy<Table>>::make();
};

}  // namespace coney
