// What would let the consumers of a queue take more: that depends on what holds them up. Pure.

import { numberOf, type Queue, rateOf } from '../api/types';

const kBusy = 0.9; // of the time the queue could deliver at once
const kQuick = 100; // messages a second that a consumer settles: less than the way there and back takes

// They have messages, and none of them has been settled lately.
function isSilent(queue: Queue): boolean {
  const wasGiven = numberOf(queue.message_stats, 'deliver') !== undefined;
  return !!queue.consumers && !!queue.messages_unacknowledged && wasGiven && (rateOf(queue.message_stats, 'ack') ?? 0) === 0;
}

// Empty: they take what there is at once.
export function howToSpeedUp(queue: Queue): string {
  if (isSilent(queue)) return 'The consumers hold messages but acknowledge none. Check what they are doing: a higher prefetch would only let them hold more.';
  if ((queue.consumer_capacity ?? 1) >= kBusy) return '';
  const pace = (rateOf(queue.message_stats, 'ack') ?? 0) / (queue.consumers || 1);
  return pace >= kQuick ? 'The consumers are fast and spend time waiting for deliveries: raise their prefetch.' : 'The consumers are busy: add consumers, or shorten the processing time per message.';
}
