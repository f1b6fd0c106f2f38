// The webhooks that are told when a finding begins and ends.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, path } from '../api/client';
import { useLive } from '../api/live';
import { link } from '../route/route';
import { ActionButton, ConfirmButton, DialogButton } from '../ui/dialog';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Badge, Empty, Failure, Heading } from '../ui/status';
import { plural, time } from '../ui/value';
import { useVhosts } from './links';

type Settings = Record<'format' | 'severity' | 'vhost' | 'dashboard_url', string>;

interface Target extends Settings, Record<'name' | 'server' | 'error' | 'node', string> {
  state: keyof typeof kTones;
  waiting: number;
  succeeded_at: number | null;
}

const kTargets = '/coney/alert-targets';
const kTones = { ready: 'good', starting: 'quiet', failing: 'bad', invalid: 'bad' } as const;
const kFormats = new Map([['json', 'JSON'], ['slack', 'Slack'], ['alertmanager', 'Alertmanager']]);

// The commands have placeholders for the two secrets.
function putTarget(name: string, settings: Settings, url: string, authorization: string): Action {
  const shown = { ...settings, ...(authorization && { authorization: 'AUTHORIZATION' }) };
  return {
    method: 'PUT',
    path: kTargets + path(name),
    body: { ...settings, ...(url && { url }), ...(authorization && { authorization }) },
    shown: JSON.stringify({ ...shown, ...(url && { url: 'URL' }) }),
    cli: coneyctl('set_alert_target', url ? [name, 'URL'] : [name], { ...shown, vhost: shown.vhost || null, dashboard_url: shown.dashboard_url || null }),
  };
}

function TargetForm({ target, close }: { target?: Target; close: () => void }): JSX.Element {
  const [name, setName] = useState(target?.name ?? '');
  const [url, setUrl] = useState('');
  const [authorization, setAuthorization] = useState('');
  const [settings, setSettings] = useState<Settings>({
    format: target?.format ?? 'json',
    severity: target?.severity ?? 'warning',
    vhost: target?.vhost ?? '',
    dashboard_url: target?.dashboard_url ?? location.origin + location.pathname.replace(/[^/]*$/, ''),
  });
  const field = (key: keyof Settings): { value: string; set: (value: string) => void } => ({ value: settings[key], set: (value) => setSettings({ ...settings, [key]: value }) });
  return (
    <ActionForm submit="Save" cancel={close} done={close} action={() => putTarget(name, settings, url.trim(), authorization)}>
      {!target && <TextField label="Name" value={name} set={setName} required />}
      <ChoiceField label="Format" {...field('format')} choices={[...kFormats]} />
      <TextField label="Webhook URL" value={url} set={setUrl} required={!target} wide hint={target ? 'Leave it empty to keep the URL and its authorization.' : 'It is a secret, and is not shown again.'} />
      <TextField label="Authorization header" type="password" autoComplete="new-password" value={authorization} set={setAuthorization} hint="Optional, such as: Bearer TOKEN" />
      <ChoiceField label="Findings" {...field('severity')} choices={[['warning', 'all'], ['critical', 'only urgent ones']]} />
      <ChoiceField label="Virtual host" {...field('vhost')} choices={[['', 'all, and the nodes'], ...useVhosts()]} />
      <TextField label="Address of this dashboard" {...field('dashboard_url')} wide hint="Alerts link to it." />
    </ActionForm>
  );
}

function TargetActions({ target }: { target: Target }): JSX.Element {
  const { name } = target;
  return (
    <div class="fix">
      <ActionButton small label="Send a test" title="Send a test alert?" said={`${name} has accepted the test alert.`} what={<p>{name} gets one alert that says it is a test.</p>}
        action={{ method: 'POST', path: kTargets + path(name, 'test'), cli: coneyctl('test_alert_target', [name]) }} />{' '}
      <DialogButton label="Change" title={`Change ${name}`} tone="small">{(close) => <TargetForm target={target} close={close} />}</DialogButton>{' '}
      <ConfirmButton small label="Delete" title="Delete the alert target?" what={<p>{name} would get no further alerts.</p>}
        action={{ method: 'DELETE', path: kTargets + path(name), cli: coneyctl('clear_alert_target', [name]) }} />
    </div>
  );
}

function TargetItem({ target }: { target: Target }): JSX.Element {
  const { state, vhost, error, succeeded_at } = target;
  return (
    <li class={`finding ${kTones[state]}`}>
      <span><Badge tone={kTones[state]}>{state}</Badge></span>
      <h2>{target.name}</h2>
      <p>
        {target.severity === 'critical' ? 'Urgent' : 'All'} findings{vhost && ` of the virtual host ${vhost}`} go to {target.server} ({kFormats.get(target.format)}).
        {succeeded_at && ` ${target.node} last delivered an alert at ${time(succeeded_at)}.`}
      </p>
      {error && <p>Alerts do not arrive: {error}. {target.waiting > 0 && `${plural(target.waiting, 'alert')} will be retried.`}</p>}
      <TargetActions target={target} />
    </li>
  );
}

export function Alerts(): JSX.Element {
  const { data, error } = useLive<Target[]>(kTargets);
  return (
    <>
      <Heading title="Alerts">
        <DialogButton label="Add a target" tone="primary">{(close) => <TargetForm close={close} />}</DialogButton>
      </Heading>
      <p class="note">A target is told once when a <a href={link(['now'])}>finding</a> begins, and once when it ends. <a href={link(['thresholds'])}>Thresholds</a> add your own limits for queues.</p>
      <Failure error={error} />
      {data?.length === 0 && <Empty>There is no target, so findings reach nobody who is not looking.</Empty>}
      {!!data?.length && <ol class="findings" aria-label="Alert targets">{data.map((target) => <TargetItem key={target.name} target={target} />)}</ol>}
    </>
  );
}
