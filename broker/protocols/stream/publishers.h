#pragma once
// The publishers of one connection. It turns their entries into runs, sends those to the streams,
// and passes the streams' answers on. Used on the connection's shard.

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/client/router.h"
#include "broker/protocols/stream/run_builder.h"
#include "broker/protocols/stream/stream_uses.h"
#include "broker/protocols/stream/wire.h"

namespace coney::stream_protocol {

class Publishers {
 public:
  // The arguments outlive it.
  Publishers(ClientScope& client, Router& router, Wire& wire, StreamUses& uses)
      : client_(client), router_(router), wire_(wire), uses_(uses) {}

  // ---- requests ----
  void declare(const DeclarePublisher& request);
  void remove(const DeletePublisher& request);

  // ---- messages ----
  bool has(std::uint8_t id) const { return publishers_.contains(id); }
  // Returns false if the publisher's next frame has to wait for confirms.
  bool may_publish(std::uint8_t id);
  // Returns false if the entries are malformed. They have to live until end_runs().
  bool publish(std::uint8_t id, std::string_view entries, std::uint16_t version);
  void end_runs();
  // See ChannelOutput::send_confirm().
  void settle(PublishSequence sequence, bool multiple, bool accepted);

  // ---- for the StreamWatch ----
  bool awaits_confirms(const StreamUse& stream) const;
  void end_all_of(const StreamUse& stream);

  std::vector<StreamPublisherState> states() const;

 private:
  struct Publisher {
    StreamPublisherState state;
    std::uint64_t serial = 0;  // Tells it from earlier publishers with its id.
    StreamUse* stream = nullptr;
    std::uint64_t claim = 0;                    // See ClaimName.
    std::optional<std::uint64_t> highest_id{};  // Of those that went to the stream.
    std::size_t unconfirmed_runs = 0;
    std::size_t entry_limit = RunBuilder::kFirstEntryLimit;
    bool is_refused = false;  // It has a name, and the stream has refused one of its runs.
  };
  using ById = std::map<std::uint8_t, Publisher>;
  struct OpenRun {
    Publisher* publisher;
    RunBuilder builder;
  };
  struct SentRun {
    std::uint8_t publisher = 0;
    std::uint64_t serial = 0;
    std::uint32_t messages = 0;
    std::vector<std::uint64_t> ids;
  };

  bool is_free(const DeclarePublisher& request) const;
  void claim_name(const DeclarePublisher& request, const CatalogQueue& stream, NodeNumber leader);
  void add(const DeclarePublisher& request, const CatalogQueue& stream, NodeNumber leader,
           std::uint64_t claim);
  ById::iterator erase(ById::iterator publisher);
  bool has_credit();
  bool is_acceptable(const Entry& entry) const;
  bool refuse_rest(std::uint8_t id, std::string_view entries, std::uint16_t version, Code code);
  OpenRun& open_run_of(Publisher& publisher);
  void send(OpenRun& open);
  void settle(const SentRun& run, bool accepted);

  ClientScope& client_;
  Router& router_;
  Wire& wire_;
  StreamUses& uses_;

  ById publishers_;
  std::uint64_t last_serial_ = 0;
  // These ids belonged to refused publishers, whose frames are ignored until the client has heard.
  std::bitset<256> ignored_;
  std::vector<OpenRun> open_;  // At most one for each stream, so that its entries keep their order.
  std::map<PublishSequence, SentRun> unconfirmed_;
  std::size_t unconfirmed_ids_ = 0;
  bool is_out_of_credit_ = false;
};

}  // namespace coney::stream_protocol
