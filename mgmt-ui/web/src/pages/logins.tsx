// The login backends: how they answer, and why they accept or refuse a user or an operation.

import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { useLive } from '../api/live';
import type { LoginBackend } from '../api/types';
import { isAdministrator } from '../session/session';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Age, Badge, Facts, Failure, Heading, Panel } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, time } from '../ui/value';

interface Verdict {
  backend: string;
  role?: string;
  operation?: string;
  outcome: 'allowed' | 'denied' | 'failed';
  reason: string;
}

interface Explanation {
  accepted: boolean;
  steps: Verdict[];
  user?: string;
  tags?: string[];
  loopback_only?: boolean;
  expires_at?: number;
  checks?: Verdict[];
}

const kBackendColumns: Column<LoginBackend>[] = [
  { id: 'name', label: 'Backend', cell: (row) => row.name },
  { id: 'node', label: 'Node', cell: (row) => row.node },
  { id: 'state', label: 'Last request', cell: (row) => (row.failing_since ? <Badge tone="bad">failed</Badge> : row.allowed + row.denied > 0 ? <Badge tone="good">answered</Badge> : 'none') },
  { id: 'allowed', label: 'Allowed', number: true, cell: (row) => count(row.allowed) },
  { id: 'denied', label: 'Denied', number: true, cell: (row) => count(row.denied) },
  { id: 'failed', label: 'Failed', number: true, cell: (row) => count(row.failed) },
  { id: 'cached', label: 'From cache', number: true, cell: (row) => count(row.cache_hits) },
  { id: 'time', label: 'Average time', number: true, cell: (row) => `${row.average_ms.toFixed(1)} ms` },
  { id: 'error', label: 'Last error', cell: (row) => row.last_error && <span class="wraps">{`${time(row.failed_at)}: ${row.last_error}`}</span> },
];

const kTones = { allowed: 'good', denied: 'warn', failed: 'bad' } as const;

type Line = Verdict & { key: string };
const kVerdictColumns: Column<Line>[] = [
  { id: 'backend', label: 'Backend', cell: (row) => row.backend },
  { id: 'check', label: 'Check', cell: (row) => <span class="wraps">{row.operation ?? row.role}</span> },
  { id: 'outcome', label: 'Outcome', cell: (row) => <Badge tone={kTones[row.outcome]}>{row.outcome}</Badge> },
  { id: 'reason', label: 'Reason', cell: (row) => <span class="wraps">{row.reason}</span> },
];

function Explained(props: { explanation: Explanation }) {
  const { accepted, steps, user, tags = [], loopback_only, expires_at, checks = [] } = props.explanation;
  const lines = [...steps, ...checks].map((verdict, at) => ({ ...verdict, key: String(at) }));
  return (
    <Panel title={accepted ? 'The login is accepted' : 'The login is refused'}>
      {accepted && (
        <Facts facts={[
          ['User', `${user ?? ''}${loopback_only ? ' (only from localhost)' : ''}`],
          ['Tags', tags.join(', ') || 'none'],
          ['Expires', expires_at ? time(expires_at) : 'never'],
        ]} />
      )}
      <RowTable label="Decisions" columns={kVerdictColumns} rows={lines} rowKey={(row) => row.key} empty="No backend was asked." />
    </Panel>
  );
}

const kNothing = { user: '', password: '', chain: 'amqp', vhost: '/', queue: '', exchange: '', routing_key: '' };

function actionOf(form: typeof kNothing): Action {
  const { chain, ...texts } = form;
  const body = { ...Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== '')), http_api: chain === 'http' };
  const { user, password, ...options } = texts;
  return {
    method: 'POST',
    path: '/coney/login/explain',
    body,
    shown: JSON.stringify({ ...body, ...(form.password && { password: 'PASSWORD' }) }),
    cli: coneyctl('explain_login', password ? [user, 'PASSWORD'] : [user], { ...options, no_password: !password, http_api: body.http_api }),
  };
}

function Explain() {
  const [form, setForm] = useState(kNothing);
  const [explanation, setExplanation] = useState<Explanation>();
  const field = (name: keyof typeof kNothing) => ({ value: form[name], set: (value: string) => setForm((old) => ({ ...old, [name]: value })) });
  return (
    <>
      <Panel title="Explain a login">
        <ActionForm<Explanation> action={() => actionOf(form)} submit="Explain" done={setExplanation}>
          <TextField label="User name" {...field('user')} hint="A token names its user itself." />
          <TextField label="Password or token" type="password" autoComplete="new-password" {...field('password')} hint="Leave it empty for a login by certificate." />
          <ChoiceField label="Login to" {...field('chain')} choices={[['amqp', 'AMQP'], ['http', 'the HTTP API']]} />
          <TextField label="Virtual host" {...field('vhost')} />
          <TextField label="Queue" {...field('queue')} />
          <TextField label="Exchange" {...field('exchange')} />
          <TextField label="Routing key" {...field('routing_key')} hint="For a topic exchange." />
        </ActionForm>
      </Panel>
      {explanation && <Explained explanation={explanation} />}
    </>
  );
}

export function Logins() {
  const backends = useLive<LoginBackend[]>('/coney/login/backends');
  return (
    <>
      <Heading title="Logins">
        <Age readAt={backends.readAt} error={backends.error} />
      </Heading>
      <Failure error={backends.data ? undefined : backends.error} />
      <Panel title="Backends">
        <RowTable label="Login backends" columns={kBackendColumns} rows={backends.data} rowKey={(row) => `${row.node} ${row.name}`}
          empty="The broker checks all logins against its own users." />
      </Panel>
      {isAdministrator() && <Explain />}
    </>
  );
}
