// Finds messages in all queues and streams of a vhost. The address holds the question.

import type { JSX } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { ApiError, path, withQuery } from '../api/client';
import { type FoundMessage, type Gap, type Search, type Searched, useSearch } from '../api/search';
import { setQuery, useRoute } from '../route/route';
import { vhostsWith } from '../session/session';
import { Commands } from '../ui/command';
import { ChoiceField, TextField } from '../ui/form';
import { Empty, Failure, Heading } from '../ui/status';
import { bytes, count, plural } from '../ui/value';
import { QueueLink } from './links';
import { MessageState, Opened, preview } from './message_explorer';
import '../style/search.css';

const kUnasked = { vhost: '', text: '', message_id: '', correlation_id: '', header: '', queues: '', limit: '100' };
type Question = typeof kUnasked;

const kLimits = ['1', '10', '100', '500'];
const kKeptBytes = 4096; // So much of a body can still be read when a consumer has taken the message.
const kGapTexts: Record<Gap['reason'], string> = {
  unavailable: 'has no leader, or its node cannot be reached.',
  unreadable: 'has messages that could not be read from the disk.',
  partly_unpacked: 'has compressed bodies that are damaged or too long to be searched to their end.',
};

const isAsked = (question: Question): boolean => !!(question.text || question.message_id || question.correlation_id || question.header);

function SearchForm(props: { question: Question; ask: (question: Question) => void }): JSX.Element {
  const [typed, setTyped] = useState(props.question);
  useLayoutEffect(() => setTyped(props.question), Object.values(props.question));
  const field = (name: keyof Question) => ({ value: typed[name], set: (value: string) => setTyped((old) => ({ ...old, [name]: value })) });
  const vhosts = [...new Set([...vhostsWith('read'), props.question.vhost])].sort();
  const submit = (event: Event): void => {
    event.preventDefault();
    props.ask(typed);
  };
  return (
    <form aria-label="Search messages" onSubmit={submit}>
      <div class="fields">
        <TextField label="Text" {...field('text')} wide hint="Anywhere in the body, the headers, the ids or the routing key. Case matters." />
        <TextField label="Message id" {...field('message_id')} />
        <TextField label="Correlation id" {...field('correlation_id')} />
        <TextField label="Header" {...field('header')} placeholder="name or name=value" />
        <TextField label="Queues" {...field('queues')} placeholder="all, or a regular expression" />
        {vhosts.length > 1 && <ChoiceField label="Virtual host" {...field('vhost')} choices={vhosts} />}
        <ChoiceField label="Stop after" {...field('limit')} choices={kLimits.map((limit) => [limit, plural(Number(limit), 'match', 'matches')])} />
        <div class="field end">
          <button type="submit" class="primary" disabled={!isAsked(typed)}>Search</button>
        </div>
      </div>
    </form>
  );
}

function Progress({ searched, state, cancel, resume }: Search): JSX.Element {
  const words = { running: `Searching ${searched.next_queue ?? ''} …`, finished: 'Finished.', limited: 'Stopped at the limit.', cancelled: 'Cancelled.' };
  return (
    <div class="toolbar search-progress">
      <progress aria-label="Queues done" max={searched.queues_total || 1} value={searched.queues_done} />
      {state !== 'finished' && <button type="button" onClick={state === 'running' ? cancel : resume}>{state === 'running' ? 'Cancel' : 'Continue'}</button>}
      <span role="status">
        <strong>{state instanceof ApiError ? 'Interrupted.' : words[state]}</strong> {plural(searched.messages.length, 'match', 'matches')} in {plural(searched.scanned, 'message')}; {count(searched.queues_done)} of {plural(searched.queues_total, 'queue')} done.
      </span>
    </div>
  );
}

function Gaps({ vhost, searched }: { vhost: string; searched: Searched }): JSX.Element | null {
  if (searched.gaps.length === 0 && searched.queues_refused === 0 && !searched.cut_off) return null;
  return (
    <div class="note search-gaps">
      <strong>Not everything was searched.</strong>
      <ul>
        {searched.cut_off && <li>A node that has answered is cut off from its cluster, and may not know all queues and messages.</li>}
        {searched.queues_refused > 0 && <li>You may not read {plural(searched.queues_refused, 'queue')}.</li>}
        {searched.gaps.map((gap) => <li key={gap.reason + gap.queue}><QueueLink vhost={vhost} name={gap.queue} /> {kGapTexts[gap.reason]}</li>)}
      </ul>
    </div>
  );
}

function factsOf({ cursor, payload_bytes, routing_key, properties }: FoundMessage): string {
  const { message_id, correlation_id } = properties as Record<string, string | undefined>;
  const names = Object.entries({ message: cursor, id: message_id, 'correlation id': correlation_id, key: routing_key });
  return [...names.flatMap(([label, value]) => (value ? [`${label} ${value}`] : [])), bytes(payload_bytes)].join(', ');
}

function Match({ vhost, message }: { vhost: string; message: FoundMessage }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <div class="toolbar">
        <button type="button" class="small" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>{isOpen ? 'Close' : 'Open'}</button>
        <QueueLink vhost={vhost} name={message.queue} />
        <MessageState queue={message.queue} message={message} />
        <span class="muted wraps">{factsOf(message)}</span>
      </div>
      {isOpen ? <Opened vhost={vhost} queue={message.queue} message={message} /> : <code class="preview">{preview(message)}</code>}
    </li>
  );
}

function Results({ question }: { question: Question }): JSX.Element {
  const { vhost, limit, ...filter } = question;
  const base = '/coney/search' + path(vhost);
  const search = useSearch(withQuery(base, { ...filter, truncate: kKeptBytes }), Number(limit));
  const { searched, state } = search;
  return (
    <>
      {!(state instanceof ApiError && state.status === 400) && <Progress {...search} />}
      {state instanceof ApiError && <Failure error={state} />}
      <Gaps vhost={vhost} searched={searched} />
      <ul class="search-matches" aria-label="Matches">
        {searched.messages.map((message, at) => <Match key={at} vhost={vhost} message={message} />)}
      </ul>
      {state === 'finished' && searched.messages.length === 0 && <Empty>No message was found. It may have been acknowledged, have expired, or have reached no queue.</Empty>}
      <Commands action={{ method: 'GET', path: withQuery(base, { ...filter, limit }), cli: coneyctl('search_messages', [], { p: vhost, ...filter, limit }) }} />
    </>
  );
}

export function SearchPage(): JSX.Element {
  const { query } = useRoute();
  const [round, setRound] = useState(0); // The same question can be asked again.
  const question = Object.fromEntries(Object.entries(kUnasked).map(([name, usual]) => [name, query[name] ?? usual])) as Question;
  question.vhost ||= vhostsWith('read').sort()[0] ?? '';
  if (!kLimits.includes(question.limit)) question.limit = kUnasked.limit;
  const key = JSON.stringify(question);
  const ask = (typed: Question): void => {
    setQuery(typed);
    setRound(round + 1);
  };
  return (
    <>
      <Heading title="Search" />
      {question.vhost ? <SearchForm question={question} ask={ask} /> : <Empty>You do not have read permission in any virtual host.</Empty>}
      {question.vhost && isAsked(question) ? (
        <Results key={key + round} question={question} />
      ) : (
        <p class="muted more">The search reads all queues and streams that you may read, including the messages that consumers have not acknowledged yet. It changes nothing.</p>
      )}
    </>
  );
}
