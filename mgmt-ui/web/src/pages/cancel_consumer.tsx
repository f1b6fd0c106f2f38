import { coneyctl } from '../api/cli';
import { path } from '../api/client';
import { type Consumer, isSubscription } from '../api/types';
import { isAdministrator } from '../session/session';
import { ConfirmButton } from '../ui/dialog';

export function CancelConsumer(props: { consumer: Consumer }) {
  const { queue, consumer_tag: tag, channel_details: channel } = props.consumer;
  // The tag of a subscription is only its number, which subscriptions of other connections share.
  if (!isAdministrator() || isSubscription(props.consumer)) return null;
  return (
    <ConfirmButton
      small
      label="Cancel"
      title={`Cancel the consumer ${tag}?`}
      action={{
        method: 'DELETE',
        path: '/consumers' + path(queue.vhost, queue.name, tag),
        cli: coneyctl('cancel_consumer', [queue.name, tag], { p: queue.vhost }),
      }}
      said="The consumer is cancelled."
      what={
        <>
          <p>
            <strong>1 consumer</strong> of {queue.name} would be cancelled, and its client would be notified.
          </p>
          <p class="muted">{channel?.container_id === undefined ? 'Its unacked messages stay on its channel.' : 'Its link is detached, and its unsettled messages are requeued.'}</p>
        </>
      }
    />
  );
}
