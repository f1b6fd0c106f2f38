// What would let the consumers of a queue take more: that depends on what holds them up. Pure.

import { numberOf, type Queue, rateOf } from '../api/types';

const kBusy = 0.9; // of the time the queue could deliver at once
const kQuick = 100; // messages a second that a consumer settles: less than the way there and back takes

// They have messages, and none of them has been settled lately.
function isSilent(queue: Queue): boolean {
  const wasGiven = numberOf(queue.message_stats, 'deliver') !== undefined;
  return !!queue.consumers && !!queue.messages_unacknowledged && wasGiven && (rateOf(queue.message_stats, 'ack') ?? 0) === 0;
}

// A busy link is often without credit for a moment, so the rate has to agree.
function lacksCredit(queue: Queue): boolean {
  return (queue.link_consumers_without_credit ?? 0) >= (queue.consumers || 1) && !rateOf(queue.message_stats, 'deliver_get');
}

function limitOf(queue: Queue): string {
  if (!queue.link_consumers) return 'prefetch';
  return queue.link_consumers >= (queue.consumers ?? 0) ? 'link credit' : 'prefetch or link credit';
}

// Empty: they take what there is at once.
export function howToSpeedUp(queue: Queue): string {
  if (isSilent(queue)) return `The consumers hold messages but acknowledge none. Check what they are doing: a higher ${limitOf(queue)} would only let them hold more.`;
  if (lacksCredit(queue)) return 'The consumers grant no link credit, or their session windows are closed. Check whether they are stuck.';
  if ((queue.consumer_capacity ?? 1) >= kBusy) return '';
  const pace = (rateOf(queue.message_stats, 'ack') ?? 0) / (queue.consumers || 1);
  return pace >= kQuick ? `The consumers are fast and spend time waiting for deliveries: raise their ${limitOf(queue)}.` : 'The consumers are busy: add consumers, or shorten the processing time per message.';
}
