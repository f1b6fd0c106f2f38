// The inbox: the failed messages of all queues, grouped by cause.

import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { useAnswer } from '../api/ask';
import { coneyctl } from '../api/cli';
import { get, withQuery } from '../api/client';
import { type FailedGroup, type FailedMessage, failedPath, type Inbox, type PartialQueue, useInbox } from '../api/failed';
import { useLive } from '../api/live';
import { link, useQuery } from '../route/route';
import '../style/failed.css';
import { Commands } from '../ui/command';
import { Badge, Empty, Failure, Heading } from '../ui/status';
import { say } from '../ui/toast';
import { plural, time } from '../ui/value';
import { FailedActions, type Subject } from './failed_actions';
import { QueueLink, useVhost, VhostChoice } from './links';
import { MessageView, saveBody } from './message_view';
import { isActive, kObstacles, type QueueName, type Replay, ReplayLine, replaysPath } from './replays';

interface Started {
  queue: QueueName;
  replay: Replay;
}

const kFrameworks = new Map([['spring', 'Spring AMQP'], ['masstransit', 'MassTransit'], ['nservicebus', 'NServiceBus'], ['celery', 'Celery']]);
const kReasons = new Map([
  ['rejected', 'Rejected by a consumer'], ['expired', 'Expired'], ['maxlen', 'Dropped from a full queue'], ['delivery_limit', 'Delivered too often'],
  ['skipped', 'Skipped: no consumer takes this type'], ['retried', 'Given up after retries'], ['exception', 'Exception'],
]);
const kLargestBody = 16 << 20;
const kShownPartial = 20;
const kAskedQueues = 20;

const sum = (groups: FailedGroup[]): number => groups.reduce((total, group) => total + group.messages, 0);
const keyOf = (group: FailedGroup): string => JSON.stringify([group.vhost, group.queue, group.origin, group.reason, group.framework, group.cause]);

async function download(group: FailedGroup, { selection, cursor }: FailedMessage): Promise<void> {
  const { messages: [whole] } = await get<{ messages: FailedMessage[] }>(withQuery(failedPath(group.vhost, group.queue), { selection, truncate: kLargestBody }));
  if (!whole) say('The message has left the queue.');
  else if (whole.payload_truncated) say('The body is larger than 16 MiB, and cannot be downloaded here.');
  else saveBody(whole, `message-${cursor}.bin`);
}

function GroupMessages({ group, started }: Subject): JSX.Element {
  const [before, setBefore] = useState('');
  const path = withQuery(failedPath(group.vhost, group.queue), { selection: group.selection, limit: 10, before });
  const { data, error } = useAnswer<{ messages: FailedMessage[]; before: string | null }>({ method: 'GET', path });
  return (
    <>
      <Failure error={error} />
      {data?.messages.length === 0 && <Empty>These messages have left the queue.</Empty>}
      {data?.messages.map((message) => (
        <div key={message.selection} class="failed-message">
          <MessageView message={message} title={`Message ${message.cursor}`} save={() => void download(group, message).catch((failure: unknown) => say(String(failure)))} />
          <div class="failed-actions"><FailedActions group={group} message={message} started={started} /></div>
        </div>
      ))}
      <div class="failed-actions">
        {before && <button type="button" onClick={() => setBefore('')}>Newest messages</button>}
        {data?.before && <button type="button" onClick={() => setBefore(data.before ?? '')}>Older messages</button>}
      </div>
      <Commands action={{ method: 'GET', path, cli: coneyctl('show_failed_messages', [group.queue, group.selection], { p: group.vhost, before }) }} />
    </>
  );
}

function GroupCard({ group, started }: Subject): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const reason = kReasons.get(group.reason) ?? group.reason;
  const facts = [kFrameworks.get(group.framework), group.cause && group.reason !== 'exception' && reason, `Virtual host ${group.vhost}`, group.failed_at && `The newest failed at ${time(group.failed_at)}`];
  return (
    <article class="panel failed-group" aria-label={group.cause || reason}>
      <h2>{group.cause || reason} <Badge tone="bad">{plural(group.messages, 'message')}</Badge></h2>
      <p>Failed in {group.origin ? <QueueLink vhost={group.vhost} name={group.origin} /> : 'an unknown queue'}, waiting in <QueueLink vhost={group.vhost} name={group.queue} /></p>
      {group.error && <p><code>{group.error}</code></p>}
      <p class="muted">{facts.filter(Boolean).join(' · ')}</p>
      {group.obstacle && <p class="note">To send them back, name a target queue: {kObstacles[group.obstacle]}.</p>}
      <div class="failed-actions">
        <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>{isOpen ? 'Hide messages' : 'Show messages'}</button>
        <FailedActions group={group} started={started} />
      </div>
      {isOpen && <GroupMessages group={group} started={started} />}
    </article>
  );
}

function Gap({ vhost, queue, why, scanned, before }: PartialQueue): JSX.Element {
  const newest = `its newest ${plural(scanned, 'message')}`;
  const text = { limit: `only ${newest} were read`, sampled: `${newest} have not failed, and the rest was not read`, unavailable: 'it does not answer', unreadable: 'some messages are damaged' }[why];
  return <div><QueueLink vhost={vhost} name={queue} />: {text}. {before && <a href={link(['failed', vhost, queue], { before })}>Read older messages</a>}</div>;
}

function Gaps({ inbox: { partial, state } }: { inbox: Inbox }): JSX.Element | null {
  if (!partial.length && state !== 'cut') return null;
  return (
    <div class="note wraps">
      <strong>This list is partial.</strong> {state === 'cut' && 'There are more queues. Choose a virtual host, or use coneyctl list_failed_messages.'}
      {partial.slice(0, kShownPartial).map((one, n) => <Gap key={n} {...one} />)}
      {partial.length > kShownPartial && <div>And {plural(partial.length - kShownPartial, 'more queue')}.</div>}
    </div>
  );
}

function Following({ queue, replay, ended }: Started & { ended: () => void }): JSX.Element {
  const [result, setResult] = useState<Replay>();
  const { data, error } = useLive<Replay[]>(result ? undefined : replaysPath(queue));
  const present = result ?? (data ? data.find((one) => one.id === replay.id) : replay);
  const hasEnded = !!present && !isActive(present);
  useEffect(() => {
    if (!hasEnded) return;
    setResult(present);
    ended();
  }, [hasEnded]);
  if (!present) return <p class="note wraps">The node that works on {queue.name} does not report. If it has stopped, the remaining messages are still in that queue.</p>;
  return <><ReplayLine queue={queue} replay={present} /><Failure error={error} /></>;
}

// An action goes on when its page is closed, and may be another user's.
async function runningIn(groups: FailedGroup[]): Promise<Started[]> {
  const queues = new Map(groups.map(({ vhost, queue }) => [failedPath(vhost, queue), { vhost, name: queue }]));
  const ask = async (queue: QueueName): Promise<Started[]> => (await get<Replay[]>(replaysPath(queue)).catch(() => [])).filter(isActive).map((replay) => ({ queue, replay }));
  return (await Promise.all([...queues.values()].slice(0, kAskedQueues).map(ask))).flat();
}

export function FailedMessages({ vhost: ofPath, queue }: { vhost: string | undefined; queue: string | undefined }): JSX.Element {
  const [chosen] = useVhost();
  const [before] = useQuery('before');
  const [readings, setReadings] = useState(0);
  const [actions, setActions] = useState<Started[]>([]);
  const vhost = ofPath ?? chosen;
  const inbox = useInbox({ vhost, queue, before }, readings);
  const readAgain = (): void => setReadings((n) => n + 1);
  useEffect(() => {
    if (inbox.state === 'reading') return;
    void runningIn(inbox.groups).then((running) => setActions((old) => [...old, ...running.filter(({ replay }) => !old.some((one) => one.replay.id === replay.id))]));
  }, [inbox]);
  const startedIn = (group: FailedGroup) => (replay: Replay): void => {
    setActions((old) => [{ queue: { vhost: group.vhost, name: group.queue }, replay }, ...old.slice(0, 2)]);
    say('The action has started. Its progress is at the top of the page.');
  };
  return (
    <>
      <Heading title="Failed messages">
        {!ofPath && <VhostChoice />}
        <button type="button" onClick={readAgain}>Read again</button>
      </Heading>
      {queue && <p class="note wraps">{before ? 'Older messages in' : 'Messages that failed in, or wait in,'} <QueueLink vhost={vhost} name={queue} />. <a href={link(['failed'])}>Show all queues</a></p>}
      {actions.map((one) => <Following key={one.replay.id} {...one} ended={readAgain} />)}
      <Failure error={inbox.error} />
      <Gaps inbox={inbox} />
      {inbox.groups.map((group) => <GroupCard key={keyOf(group)} group={group} started={startedIn(group)} />)}
      {inbox.state === 'reading' ? <p class="muted">Reading the queues …</p> : !inbox.groups.length && !inbox.error && <Empty>No failed messages were found.</Empty>}
      <p class="muted">The list covers the queues that you may read.</p>
      <Commands action={{ method: 'GET', path: withQuery(failedPath(vhost), { queue, before }), cli: coneyctl('list_failed_messages', queue ? [queue] : [], { p: vhost, all_vhosts: !vhost, before }) }} />
    </>
  );
}

// Leads from a queue to the messages that have failed in it, wherever they wait.
export function FailuresOfQueue({ queue: { vhost, name } }: { queue: QueueName }): JSX.Element {
  const { groups, partial, state } = useInbox({ vhost, queue: name });
  const own = groups.filter((group) => group.origin === name);
  const holders = [...new Set(own.map((group) => group.queue))].join(', ');
  return (
    <p class="note wraps">
      {own.length > 0 && <strong>{(partial.length > 0 || state !== 'read') && 'At least '}{plural(sum(own), 'message')} failed in this queue, now waiting in {holders}. </strong>}
      <a href={link(['failed', vhost, name])}>Show this queue's failed messages by cause</a>. The table below has only the messages that wait here.
    </p>
  );
}
