// Export of what exists, and import with a look at what it would change.

import { useEffect, useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { ApiError, path, request } from '../api/client';
import { ActionForm, Field } from '../ui/form';
import { Badge, Failure, Heading, Panel, type Tone } from '../ui/status';
import { RowTable } from '../ui/table';
import { say } from '../ui/toast';
import { count, plural } from '../ui/value';
import { useVhosts } from './links';
import { Commands } from '../ui/command';

// What the server says that an import would do.
interface Preview {
  differences: Difference[];
  refused?: string; // why nothing of it would be done
  warnings?: string[]; // what it would leave out, and what would do nothing here
}

interface Difference {
  change: 'add' | 'change' | 'conflict';
  what: string;
  name: string;
  vhost?: string;
}

function VhostScope(props: { vhost: string; set: (vhost: string) => void; all: string }) {
  const vhosts = useVhosts();
  return (
    <Field label="Scope">
      {(id) => (
        <select id={id} value={props.vhost} onChange={(event) => props.set(event.currentTarget.value)}>
          <option value="">{props.all}</option>
          {vhosts.map((vhost) => (
            <option key={vhost} value={vhost}>
              virtual host {vhost}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

function Export() {
  const [vhost, setVhost] = useState('');
  const [error, setError] = useState<ApiError>();
  const where = '/definitions' + (vhost ? path(vhost) : '');
  const save = async () => {
    setError(undefined);
    try {
      const definitions = await request<unknown>({ method: 'GET', path: where });
      const anchor = document.createElement('a');
      anchor.href = URL.createObjectURL(new Blob([JSON.stringify(definitions, null, 2)], { type: 'application/json' }));
      anchor.download = `definitions${vhost ? '-' + vhost.replace(/[^\w.-]+/g, '_') : ''}.json`;
      anchor.click();
      setTimeout(() => URL.revokeObjectURL(anchor.href), 1000);
    } catch (failure) {
      setError(failure as ApiError);
    }
  };
  return (
    <Panel title="Export">
      <div class="fields">
        <VhostScope vhost={vhost} set={setVhost} all="everything" />
      </div>
      <p class="muted">The export includes users with their password hashes. It does not include messages.</p>
      <Failure error={error} />
      <div class="form-end">
        <Commands action={{ method: 'GET', path: where, cli: coneyctl('export_definitions', ['definitions.json'], { p: vhost }) }} />
        <button type="button" class="primary" onClick={() => void save()}>
          Download
        </button>
      </div>
    </Panel>
  );
}

const kTones: Record<Difference['change'], Tone> = { add: 'good', change: 'warn', conflict: 'bad' };

function summary(differences: Difference[]): string {
  const amount = (change: Difference['change']) => differences.filter((one) => one.change === change).length;
  return `${count(amount('add'))} new, ${count(amount('change'))} changed, ${plural(amount('conflict'), 'conflict')}`;
}

const kShown = 500;

function Differences(props: { preview: Preview }) {
  const { differences, refused, warnings = [] } = props.preview;
  return (
    <div class="wide">
      {refused && <Failure error={new ApiError(400, refused)} />}
      <p class="note" role="status">
        {differences.length === 0 ? 'Nothing would change: all of these definitions already exist.' : summary(differences)}
        {differences.some((one) => one.change === 'conflict') && '. A conflicting queue or exchange is left unchanged, because its properties cannot be changed after it is declared.'}
      </p>
      {warnings.length > 0 && (
        <ul class="note" aria-label="Warnings">
          {warnings.slice(0, kShown).map((warning, at) => (
            <li key={at}>{warning}</li>
          ))}
        </ul>
      )}
      {differences.length > 0 && (
        <RowTable
          label="What the import would do"
          rows={differences.slice(0, kShown)}
          rowKey={(one) => `${one.what}\n${one.vhost ?? ''}\n${one.name}`}
          empty=""
          columns={[
            { id: 'change', label: 'Change', key: (one) => one.change, cell: (one) => <Badge tone={kTones[one.change]}>{one.change}</Badge> },
            { id: 'what', label: 'Kind', key: (one) => one.what, cell: (one) => one.what },
            { id: 'vhost', label: 'Virtual host', key: (one) => one.vhost ?? '', cell: (one) => one.vhost ?? '–' },
            { id: 'name', label: 'Name', key: (one) => one.name, cell: (one) => <span class="name">{one.name}</span> },
          ]}
        />
      )}
      {differences.length > kShown && <p class="muted">The first {kShown} are shown.</p>}
    </div>
  );
}

// Asks the server what an import would do, whenever the file or the vhost is another. It gets the bytes
// as they are, so that it can say what is wrong with them.
function usePreview(where: string, content: Blob | undefined) {
  const [preview, setPreview] = useState<{ preview?: Preview; error?: ApiError }>({});
  useEffect(() => {
    setPreview({});
    if (!content) return;
    const controller = new AbortController();
    request<Preview>({ method: 'POST', path: where + '?dry_run=true', body: content }, controller.signal)
      .then((answer) => setPreview({ preview: answer }))
      .catch((error: unknown) => controller.signal.aborted || setPreview({ error: error as ApiError }));
    return () => controller.abort();
  }, [where, content]);
  return preview;
}

function Import() {
  const [vhost, setVhost] = useState('');
  const [file, setFile] = useState<{ name: string; content: Blob }>();
  const [round, setRound] = useState(0);
  const where = '/definitions' + (vhost ? path(vhost) : '');
  const { preview, error } = usePreview(where, file?.content);
  // Read now: what the program that wrote it does to the file later does not matter.
  const choose = async (chosen: File | undefined) => setFile(chosen && { name: chosen.name, content: new Blob([await chosen.arrayBuffer()]) });
  return (
    <Panel title="Import">
      <ActionForm
        key={round}
        submit="Import"
        disabled={!preview || !!preview.refused || preview.differences.length === 0}
        action={() => {
          if (!file) throw new ApiError(400, 'Choose a file first.');
          const body = `@${file.name}`;
          return { method: 'POST', path: where, body: file.content, shown: body, cli: coneyctl('import_definitions', [file.name], { p: vhost }) };
        }}
        done={() => {
          say('The definitions are imported.');
          setFile(undefined);
          setRound(round + 1);
        }}
      >
        <VhostScope vhost={vhost} set={setVhost} all="the whole server" />
        <Field label="Definitions file (JSON)">
          {(id) => <input id={id} type="file" accept=".json,application/json" onChange={(event) => void choose(event.currentTarget.files?.[0])} />}
        </Field>
        <p class="wide muted">An import deletes nothing: objects that are not in the file are kept. The import is applied completely or not at all.</p>
        {error && <div class="wide"><Failure error={error} /></div>}
        {file && !preview && !error && <p class="wide muted">Comparing …</p>}
        {preview && <Differences preview={preview} />}
      </ActionForm>
    </Panel>
  );
}

export function Definitions() {
  return (
    <>
      <Heading title="Definitions" />
      <Export />
      <Import />
    </>
  );
}
