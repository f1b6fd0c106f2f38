#pragma once
// A connection of the stream protocol. A link is a publisher or a subscription. The run fails if
// the broker sends a malformed frame, exceeds the frame size or the credit, or ends a link while
// all is calm. A refused request throws Closed with the code that AMQP 0-9-1 has for its reason.

#include <map>

#include "tests/client/stream.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

namespace streams = coney::client::streams;

class StreamClient final : public Connection {
 public:
  // It gets the frames of one link while the client waits. It may send, but must not wait.
  using Handler = std::function<void(const streams::Frame&)>;
  using LinkId = std::uint8_t;

  StreamClient(World& world, Node& node);

  streams::Protocol& protocol() { return protocol_; }
  void close();
  // The frames that still come go to no handler.
  void ignore_links();

  // These wait. `stream` is what the request is about. The answer has kOk or kNoOffset.
  streams::Frame await_answer(std::uint32_t correlation, const Queue* stream);
  LinkId declare_publisher(const Queue& stream, const std::string& name, Handler handler);
  LinkId subscribe(const Queue& stream, streams::Start start, std::uint16_t credit,
                   const streams::Properties& properties, Handler handler);
  // The handler gets no further frame. The link may have been lost already.
  void end_link(LinkId id);
  // The offset behind the last committed message.
  std::uint64_t end_of(const Queue& stream);
  // Retention has deleted the messages in front of this offset.
  std::uint64_t begin_of(const Queue& stream);
  // While all is calm, the metadata has a leader for the stream.
  void check_metadata(const Queue& stream);

  // A MetadataUpdate ends the links of its stream.
  bool has_link(LinkId id) const { return links_.contains(id) && links_.at(id).is_open; }
  // Raises the credit of a subscription to so many chunks. REQUIRES: has_link(id)
  void top_up(LinkId id, std::uint16_t credit);

 private:
  struct Link {
    const Queue* stream = nullptr;
    bool is_publisher = false;
    Handler handler;
    std::uint16_t credit = 0;
    bool is_open = false;
  };

  Time excused_until() const override;
  std::string& output() override { return protocol_.output(); }
  void add_input(std::string_view bytes) override { protocol_.receive(bytes); }
  bool take_frame() override;
  void handle(streams::Frame frame);
  void pass_to_link(const streams::Frame& frame);
  void lose_links(const std::string& stream);

  LinkId open_link(Link link, const std::function<std::uint32_t(LinkId)>& ask);
  streams::Frame await_any_answer(std::uint32_t correlation);
  [[noreturn]] void end_by_refusal(const streams::Frame& answer, const Queue* stream);

  World& world_;
  const Time began_ = now();
  streams::Protocol protocol_;
  std::map<LinkId, Link> links_;
  std::optional<streams::Frame> answer_;
  bool has_publishers_ = false;
};

// Like run_sessions(), but `work` may run again on the same connection when it has returned true.
// It must have ended its links then.
void run_stream_sessions(World& world, Dice& dice, const Queue* stream,
                         const std::function<bool()>& goes_on,
                         const std::function<bool(StreamClient&)>& work);

}  // namespace coney::sim::cluster
