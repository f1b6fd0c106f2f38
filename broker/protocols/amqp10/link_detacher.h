#pragma once
// Ends the links of a session, at the client's wish or for an error, and deletes the queues that
// live as long as a link. Lives in its session, and is used only on the connection's shard.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/access/rules/permitted_command.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "broker/protocols/amqp10/attached_link.h"

namespace coney {

class LinkDetacher {
 public:
  // `session` outlives the detacher.
  explicit LinkDetacher(Amqp10Session& session) : session_(session) {}

  void take(const amqp10::Detach& detach);
  // Must not be called while a queue is on the stack.
  void detach(AttachedLink& link, const Amqp10Error& error);
  // The same at the end of the turn, when the session calls detach_due().
  void detach_later(const AttachedLink& link, Amqp10Error error);
  void detach_due();
  // For a link that is not, or no longer, in the table.
  void send_detach(const LinkTerms& link, const Amqp10Error& error);
  // The session ends, so the client is told nothing about its links.
  void abandon_all();
  void delete_own_queue(const std::string& name);  // The name may be empty.

 private:
  void remove(AttachedLink& link);
  void answer_after_deletion(const std::string& queue, const amqp10::Detach& answer);
  std::optional<PermittedCommand> deletion_of(const std::string& name);

  Amqp10Session& session_;
  std::vector<std::pair<std::uint32_t, Amqp10Error>> due_;  // By handle.
};

}  // namespace coney
