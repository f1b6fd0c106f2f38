// The sessions of an AMQP 1.0 connection, with their links.

import type { JSX } from 'preact';
import { path } from '../api/client';
import { useLive } from '../api/live';
import type { IncomingLink, Link, OutgoingLink, Session } from '../api/types';
import { Badge, Empty, Facts, Failure, Panel, Table } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, plural } from '../ui/value';
import { ChannelLink, QueueLink } from './links';

const kManagement = '/management';

// Credit is of no use while the session's window is closed.
export function Credit(props: { credit: number; isWindowClosed?: boolean | undefined }): JSX.Element {
  if (props.credit === 0) return <Badge tone="warn" title="No message can pass until the link gets more credit.">no credit</Badge>;
  if (props.isWindowClosed) return <>{count(props.credit)} <Badge tone="warn" title="No message can pass until the session's window opens.">window closed</Badge></>;
  return <>{count(props.credit)}</>;
}

const kName: Column<Link> = { id: 'name', label: 'Link', key: (one) => one.link_name, cell: (one) => <div class="tag"><code>{one.link_name}</code></div> };
const kDeliveryCount: Column<Link> = { id: 'count', label: 'Delivery count', number: true, key: (one) => one.delivery_count, cell: (one) => count(one.delivery_count) };

const address = (text: string | null, otherwise: string): JSX.Element => (text === null ? <span class="muted">{otherwise}</span> : <div class="tag"><code>{text}</code></div>);

function creditColumn(isWindowClosed: boolean): Column<Link> {
  return { id: 'credit', label: 'Credit', number: true, key: (one) => one.credit, cell: (one) => <Credit credit={one.credit} isWindowClosed={isWindowClosed} /> };
}

function incomingColumns(session: Session): Column<IncomingLink>[] {
  return [
    kName,
    { id: 'address', label: 'Target', key: (one) => one.target_address ?? '', cell: (one) => address(one.target_address, 'named in each message') },
    creditColumn(session.incoming_window === 0),
    kDeliveryCount,
    { id: 'unsettled', label: 'Unsettled', number: true, key: (one) => one.unconfirmed_messages, cell: (one) => count(one.unconfirmed_messages) },
    { id: 'mode', label: 'Settle mode', cell: (one) => one.snd_settle_mode },
  ];
}

// The API lists a map as pairs of a key and a value.
function filterValue(value: unknown): unknown {
  const isPair = (item: unknown): item is { key: unknown; value: unknown } => typeof item === 'object' && item !== null && 'key' in item;
  return Array.isArray(value) && value.every(isPair) ? Object.fromEntries(value.map((pair) => [String(pair.key), pair.value])) : value;
}

function outgoingColumns(session: Session, vhost: string): Column<OutgoingLink>[] {
  const credit = creditColumn(session.remote_incoming_window === 0);
  return [
    kName,
    { id: 'address', label: 'Source', key: (one) => one.source_address ?? '', cell: (one) => address(one.source_address, '–') },
    { id: 'queue', label: 'Queue', key: (one) => one.queue_name, cell: (one) => (one.queue_name ? <div class="tag"><QueueLink vhost={vhost} name={one.queue_name} /></div> : '–') },
    // A client may grant its management link credit only when it has a request.
    { ...credit, cell: (one) => (one.source_address === kManagement ? count(one.credit) : credit.cell(one)) },
    kDeliveryCount,
    { id: 'mode', label: 'Settle mode', cell: (one) => <>{one.send_settled ? 'settled' : 'unsettled'} {one.consumer_timeout && <Badge tone="bad">timed out</Badge>}</> },
    { id: 'filters', label: 'Filters', cell: (one) => <Table value={Object.fromEntries(one.filter.map((filter) => [filter.name, filterValue(filter.value)]))} /> },
  ];
}

function Obstacles(props: { session: Session }): JSX.Element {
  const { session } = props;
  const consumers = session.outgoing_links.filter((one) => one.credit === 0 && one.source_address !== kManagement).length;
  const publishers = session.incoming_links.filter((one) => one.credit === 0).length;
  const notes = [
    session.remote_incoming_window === 0 && "The client's session window is closed, so nothing is delivered on any link of this session.",
    session.incoming_window === 0 && "The broker's session window is closed, so the client cannot publish. Look for an alarm.",
    consumers > 0 && `${plural(consumers, 'consuming link has', 'consuming links have')} no credit. The broker delivers nothing there until the client grants more.`,
    publishers > 0 && `${plural(publishers, 'publishing link has', 'publishing links have')} no credit. The broker grants more when the queues have caught up.`,
  ];
  return <>{notes.map((note) => note && <p key={note} class="note">{note}</p>)}</>;
}

function SessionPanel(props: { session: Session; vhost: string; isAlone: boolean }): JSX.Element {
  const { session, vhost } = props;
  const title = `Session ${session.channel_number}`;
  const frames = (window: number): string => (window === 0 ? 'closed' : plural(window, 'frame'));
  const handle = (one: Link): string => String(one.handle);
  return (
    <Panel title={title} aside={!props.isAlone && <ChannelLink name={session.channel_name}>Rates and unsettled messages</ChannelLink>}>
      <Obstacles session={session} />
      <Facts
        facts={[
          ["Client's window", frames(session.remote_incoming_window)],
          ["Broker's window", frames(session.incoming_window)],
          ['Unsettled', count(session.outgoing_unsettled_deliveries)],
        ]}
      />
      <h3 class="links-title">Publishing links</h3>
      <RowTable label={`Publishing links of ${title}`} rows={session.incoming_links} rowKey={handle} columns={incomingColumns(session)} empty="No link publishes." />
      <h3 class="links-title">Consuming links</h3>
      <RowTable label={`Consuming links of ${title}`} rows={session.outgoing_links} rowKey={handle} columns={outgoingColumns(session, vhost)} empty="No link consumes." />
    </Panel>
  );
}

// With `channel`, only the session that has this name among the channels.
export function Sessions(props: { connection: string; vhost: string; channel?: string }): JSX.Element {
  const live = useLive<Session[]>('/connections' + path(props.connection) + '/sessions');
  if (!live.data) return <Failure error={live.error} />;
  const sessions = live.data.filter((one) => props.channel === undefined || one.channel_name === props.channel);
  if (sessions.length === 0) return <Panel title="Sessions"><Empty>No session is open.</Empty></Panel>;
  return <>{sessions.map((one) => <SessionPanel key={one.channel_number} session={one} vhost={props.vhost} isAlone={props.channel !== undefined} />)}</>;
}
