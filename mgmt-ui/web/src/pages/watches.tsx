// Watch live: the form that starts a watch, and the list of recent watches. The address can fill in the form.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { useLive } from '../api/live';
import { type Watch, watchesPath } from '../api/watch';
import { go, link, useRoute } from '../route/route';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Failure, Heading, Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { time } from '../ui/value';
import { useVhost, useVhosts } from './links';
import { filterText, kFilterLabels, WatchState } from './watch';

const kDurations: [string, string][] = [['60', '1 minute'], ['300', '5 minutes'], ['900', '15 minutes'], ['3600', '1 hour']];

function WatchForm({ vhost, vhosts, choose }: { vhost: string; vhosts: string[]; choose: (vhost: string) => void }): JSX.Element {
  const [typed, setTyped] = useState(useRoute().query);
  const [seconds, setSeconds] = useState('300');
  const filter = Object.fromEntries(Object.keys(kFilterLabels).map((field) => [field, typed[field] || undefined]));
  const action = (): Action => ({
    method: 'POST',
    path: watchesPath(vhost),
    body: { ...filter, seconds: Number(seconds) },
    cli: coneyctl('watch_messages', [], { p: vhost, ...filter, duration: `${seconds}s` }),
  });
  return (
    <ActionForm<Watch> submit="Start watching" action={action} done={({ id }) => go(link(['watch', vhost, id]))}>
      <p class="wide">A watch shows what happens from now on to each message that matches all the fields that you fill in, on all nodes.</p>
      {vhosts.length > 1 && <ChoiceField label="Virtual host" value={vhost} set={choose} choices={vhosts} />}
      {Object.entries(kFilterLabels).map(([field, label]) => (
        <TextField key={field} label={label} value={typed[field] ?? ''} set={(value) => setTyped({ ...typed, [field]: value })} hint={field === 'text' ? 'Compressed bodies are not unpacked.' : undefined} placeholder={field === 'header' ? 'name or name=value' : ''} />
      ))}
      <ChoiceField label="Watch for" value={seconds} set={setSeconds} choices={kDurations} />
    </ActionForm>
  );
}

function RecentWatches({ vhost }: { vhost: string }): JSX.Element {
  const { data, error } = useLive<Watch[]>(watchesPath(vhost), { every: 5 });
  return (
    <Panel title="Recent watches">
      <Failure error={error} />
      <RowTable<Watch> label="Watches" rows={data} rowKey={(one) => one.id} empty="There are no recent watches."
        columns={[
          { id: 'filter', label: 'Filter', cell: (one) => <a class="wraps" href={link(['watch', vhost, one.id])}>{filterText(one)}</a> },
          { id: 'state', label: 'State', cell: (one) => <WatchState watch={one} /> },
          { id: 'time', label: 'Started', cell: (one) => time(one.started_at) },
          { id: 'user', label: 'By', cell: (one) => one.user },
        ]} />
    </Panel>
  );
}

export function Watches(): JSX.Element {
  const vhosts = useVhosts();
  const [chosen, choose] = useVhost();
  const vhost = chosen || vhosts[0];
  return (
    <>
      <Heading title="Watch live" />
      {vhost && <Panel title="New watch"><WatchForm vhost={vhost} vhosts={vhosts} choose={choose} /></Panel>}
      {vhost && <RecentWatches vhost={vhost} />}
    </>
  );
}
