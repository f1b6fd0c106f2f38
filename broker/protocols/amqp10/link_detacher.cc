#include "broker/protocols/amqp10/link_detacher.h"

#include "broker/base/deletion_reasons.h"
#include "broker/base/log/log.h"
#include "broker/client/submit.h"
#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

// Links cannot be resumed, so one that is only detached ends too.
void LinkDetacher::take(const amqp10::Detach& detach) {
  AttachedLink* link = session_.links().find(detach.handle);
  if (!link) return session_.links().forget_detached(detach.handle);
  std::erase_if(due_, [&detach](const auto& due) { return due.first == detach.handle; });
  link->close([this, link, answer = amqp10::Detach{detach.handle, detach.closed}] {
    if (session_.closing()) return;
    session_.router().send_confirms();
    remove(*link);
    answer_after_deletion(link->terms().own_queue, answer);
  });
}

// JMS deletes a temporary queue with a detach, and expects it to be gone. Without a majority, the
// client gets its answer anyway, and the topology repeats the deletion later.
void LinkDetacher::answer_after_deletion(const std::string& queue, const amqp10::Detach& answer) {
  std::optional<PermittedCommand> deletion = deletion_of(queue);
  if (!deletion) return session_.wire().send(answer);
  const auto deleted = [this, queue, answer](TopologyAnswer& done) {
    if (done.error) delete_own_queue(queue);
    if (!session_.closing()) session_.wire().send(answer);
  };
  session_.scope().requests().ask_topology(std::move(*deletion), nullptr, deleted);
}

void LinkDetacher::detach(AttachedLink& link, const Amqp10Error& error) {
  session_.end_batch();
  session_.router().send_confirms();
  remove(link);
  delete_own_queue(link.terms().own_queue);
  send_detach(link.terms(), error);
}

void LinkDetacher::detach_later(const AttachedLink& link, Amqp10Error error) {
  due_.emplace_back(link.handle(), std::move(error));
  session_.flush_later();
}

void LinkDetacher::detach_due() {
  for (const auto& [handle, error] : std::exchange(due_, {})) {
    if (AttachedLink* link = session_.links().find(handle)) detach(*link, error);
  }
}

void LinkDetacher::send_detach(const LinkTerms& link, const Amqp10Error& error) {
  log::warning(log::Category::kChannel, "link {} of connection {}: {}: {}",
               quoted_in_error(link.name), session_.scope().connection().identity().title(),
               error.condition, error.description);
  session_.links().mark_detached(link.handle);
  session_.wire().send(amqp10::Detach{link.handle, true, session_.wire().on_wire(error)});
}

void LinkDetacher::remove(AttachedLink& link) {
  link.abandon();
  session_.wire().drop_rest_of(link.handle());
  session_.links().remove(link);
  session_.links().window_has_opened();  // The rest of its delivery may have been in the way.
}

void LinkDetacher::abandon_all() {
  session_.links().visit([this](AttachedLink& link) {
    link.abandon();
    delete_own_queue(link.terms().own_queue);
  });
}

void LinkDetacher::delete_own_queue(const std::string& name) {
  if (std::optional<PermittedCommand> deletion = deletion_of(name))
    submit_for({}, session_.scope().shard(), std::move(*deletion));
}

// If the deletion fails, the queue goes with the connection, because it is exclusive.
std::optional<PermittedCommand> LinkDetacher::deletion_of(const std::string& name) {
  ClientScope& client = session_.scope();
  const Vhost* vhost = name.empty() ? nullptr : client.catalog().find_vhost(client.vhost_name());
  const CatalogQueue* queue = vhost ? vhost->find_queue(name) : nullptr;
  if (!queue) return std::nullopt;
  return PermittedCommand::end_of_life(
      {client.vhost_name(), name, queue->stored_id, deletion_reason::kLinkEnded});
}

}  // namespace coney
