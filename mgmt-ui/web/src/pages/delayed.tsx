// The messages that wait for an exchange of the type x-delayed-message: shown, sent at once, cancelled.

import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, path, withQuery } from '../api/client';
import type { Exchange } from '../api/types';
import { may } from '../session/session';
import { DialogButton } from '../ui/dialog';
import { ActionForm } from '../ui/form';
import { Panel } from '../ui/status';
import { plural } from '../ui/value';
import { MessageExplorer } from './message_explorer';
import { filterQuery, useMessageFilter } from './message_filter';
import { type Batch, kBatch, type Moved, Moving } from './move_messages';

export const delayQueueOf = (exchange: Exchange): string => `amq.delayed.${exchange.name}`;

const kEnds = {
  send: { label: 'Send', done: 'sent', outcome: 'would be routed now' },
  cancel: { label: 'Drop', done: 'cancelled', outcome: 'would never be routed' },
};

function EndForm(props: { exchange: Exchange; end: keyof typeof kEnds; close: () => void }) {
  const { exchange, end, close } = props;
  const filter = filterQuery({ ...useMessageFilter(), state: '' });
  const { routing_key: key, use_regex: regex, ...others } = filter;
  const [found, setFound] = useState<Moved>();
  const [first, setFirst] = useState<Moved>();
  const action = ({ from, ...body }: Batch): Action => ({
    method: 'POST',
    path: withQuery('/coney/delayed' + path(exchange.vhost, exchange.name, end), { ...filter, from: from ?? undefined }),
    body,
    cli: coneyctl(`${end}_delayed`, [exchange.name], { p: exchange.vhost, key, regex: !!regex, ...others, dry_run: body.dry_run }),
  });
  if (!found) {
    return (
      <ActionForm<Moved> key="count" submit="Count messages" cancel={close} action={() => action({ dry_run: true })} done={setFound}>
        <p class="wide">First, count the delayed messages that match the filter. Without a filter, all of them match.</p>
      </ActionForm>
    );
  }
  if (first) return <Moving next={action} verb={kEnds[end].done} first={first} matched={found.matched} most={Infinity} close={close} />;
  const those = (found.next === null ? '' : 'at least ') + plural(found.matched, 'message');
  return (
    <ActionForm<Moved> key="end" submit={`${kEnds[end].label} ${those}`} tone="danger" cancel={close} action={() => action({ count: kBatch })} done={setFirst}>
      <p class="wide">
        <strong>{those}</strong> {kEnds[end].outcome}.
      </p>
    </ActionForm>
  );
}

export function DelayedMessages({ exchange }: { exchange: Exchange }) {
  return (
    <Panel
      title="Delayed messages"
      aside={
        <span>
          {may('write', exchange.vhost, exchange.name) && (
            <DialogButton label="Send now">{(close) => <EndForm exchange={exchange} end="send" close={close} />}</DialogButton>
          )}{' '}
          <DialogButton label="Cancel messages" tone="danger">
            {(close) => <EndForm exchange={exchange} end="cancel" close={close} />}
          </DialogButton>
        </span>
      }
    >
      <MessageExplorer vhost={exchange.vhost} queue={delayQueueOf(exchange)} isStream={false} />
    </Panel>
  );
}
