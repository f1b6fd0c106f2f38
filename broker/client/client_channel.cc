#include "broker/client/client_channel.h"

namespace coney {

// ---- confirms ----

void ClientChannel::confirm(const ConfirmMail& mail) {
  router_.settle(mail);
  if (uncommitted_.transactional) return transaction_.go_on();
  confirm_later();
}

void ClientChannel::mark_for_flush() {
  flush_marked_ = true;
  scope_.connection().channels().flush_later(number());
  scope_.connection().schedule_flush();
}

void ClientChannel::flush() {
  if (!std::exchange(flush_marked_, false)) return;
  router_.send_confirms();
  on_flush();
}

// ---- for the connection ----

void ClientChannel::forget_grants() {
  scope_.rights().forget_grants();
  router_.forget_route();
}

void ClientChannel::rights_changed() {
  router_.forget_route();
  subscriptions_.consumers().cancel_forbidden();
}

TickCount ClientChannel::enforce_timeouts(TickCount now) {
  on_tick();
  // After a single message, these two would hold 5 KB for as long as the client stays.
  router_.shrink();
  subscriptions_.unacked().shrink();
  transaction_.enforce_deadline(now);
  return subscriptions_.enforce_timeouts(now);
}

void ClientChannel::report(std::vector<StatsEvent>& events) {
  if (released_) return;
  router_.count();
  ChannelGauges gauges;
  router_.measure(gauges);
  subscriptions_.measure(gauges);
  gauges.messages_uncommitted = uncommitted_.publishes.size();
  gauges.acks_uncommitted = uncommitted_.settled.size();
  gauges.transactional = uncommitted_.transactional;
  gauges.closing = closing();
  stats_.report(events, gauges);
  report_more(events);
}

// ---- the end ----

void ClientChannel::set_closing() {
  router_.send_confirms();  // Nothing may follow the close.
  release(nullptr);
  scope_.set_closing();
  forget_content();
}

void ClientChannel::release(std::function<void()> then) {
  if (!released_) before_release();
  release_parts(std::move(then));
}

void ClientChannel::release_parts(std::function<void()> then) {
  if (std::exchange(released_, true)) {
    if (then) then();
    return;
  }
  router_.count();
  stats_.tell_closed();
  transaction_.forget_work();
  scope_.begin_request();
  subscriptions_.release(std::move(then));
}

}  // namespace coney
