// Muting a finding for a time, and the list of those that are muted.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { isAdministrator, isPolicymaker } from '../session/session';
import { ActionButton, DialogButton } from '../ui/dialog';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { time } from '../ui/value';
import type { Finding } from './finding';

const kHours: [string, string][] = [['1', '1 hour'], ['8', '8 hours'], ['24', '1 day'], ['168', '7 days'], ['720', '30 days']];

const mayMute = (finding: Finding): boolean => (finding.vhost ? isPolicymaker() : isAdministrator());

function muting({ kind, vhost, name }: Finding, hours: number, reason = ''): Action {
  const cli = coneyctl(hours ? 'mute_finding' : 'unmute_finding', name ? [kind, name] : [kind], { p: vhost, for: hours > 0 && `${hours}h`, reason });
  return { method: 'POST', path: '/coney/mutes', body: { kind, vhost, name, seconds: hours * 3600, reason }, cli };
}

export function MuteButton({ finding }: { finding: Finding }): JSX.Element | null {
  const [hours, setHours] = useState('1');
  const [reason, setReason] = useState('');
  if (!mayMute(finding)) return null;
  return (
    <DialogButton label="Mute" title="Mute this finding" tone="small">
      {(close) => (
        <ActionForm submit="Mute" cancel={close} done={close} action={() => muting(finding, Number(hours), reason)}>
          <p class="wide">{finding.title}. Muting applies to all users, the webhooks and the Prometheus alert.</p>
          <ChoiceField label="Duration" value={hours} set={setHours} choices={kHours} />
          <TextField label="Reason" value={reason} set={setReason} />
        </ActionForm>
      )}
    </DialogButton>
  );
}

export function MutedFindings({ findings }: { findings: Finding[] }): JSX.Element | null {
  if (!findings.length) return null;
  return (
    <Panel title="Muted">
      <RowTable<Finding> label="Muted findings" rows={findings} rowKey={(one) => one.id} empty=""
        columns={[
          { id: 'title', label: 'Finding', cell: (one) => <a href={one.href}>{one.title}</a> },
          { id: 'until', label: 'Until', cell: (one) => time(one.muted?.until) },
          { id: 'user', label: 'By', cell: (one) => one.muted?.user },
          { id: 'reason', label: 'Reason', cell: (one) => one.muted?.reason },
          { id: 'actions', label: '', cell: (one) => mayMute(one) && <ActionButton small label="Unmute" title="Unmute this finding" what={one.title} action={muting(one, 0)} /> },
        ]} />
    </Panel>
  );
}
