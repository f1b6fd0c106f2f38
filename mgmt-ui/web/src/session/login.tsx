import { useEffect, useState } from 'preact/hooks';
import { ApiError, get } from '../api/client';
import { TextField } from '../ui/form';
import { goToProvider, type LoginOptions, type Provider } from './provider';
import { logIn } from './session';

function explain(error: ApiError): string {
  if (error.status === 401 && /management/i.test(error.message)) {
    return 'This user needs a tag such as "management" to use the dashboard.';
  }
  if (error.status === 401) return 'The user name or the password is wrong.';
  return error.message;
}

export function Login(props: { notice?: string | undefined }) {
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const [problem, setProblem] = useState(props.notice);
  const [isBusy, setBusy] = useState(false);
  const [options, setOptions] = useState<LoginOptions>();
  useEffect(() => void get<LoginOptions>('/coney/login/options').then(setOptions, () => setOptions({ passwords: true, providers: [] })), []);
  const choose = (provider: Provider) =>
    goToProvider(provider).catch((failure) => setProblem(`The identity provider cannot be reached: ${String(failure)}`));
  const submit = async (event: Event) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setProblem(undefined);
    try {
      await logIn(user, password);
    } catch (failure) {
      setProblem(failure instanceof ApiError ? explain(failure) : String(failure));
    } finally {
      setBusy(false);
    }
  };
  if (!options) return null;
  const { passwords, providers } = options;
  return (
    <main class="login">
      <form onSubmit={(event) => void submit(event)} aria-label="Log in">
        <h1>Coney</h1>
        {providers.map((provider) => (
          <button key={provider.id} type="button" class="primary" onClick={() => void choose(provider)}>
            {provider.label || (providers.length > 1 ? `Sign in to ${provider.id}` : 'Sign in with your identity provider')}
          </button>
        ))}
        {passwords && (
          <div class="fields">
            <TextField label="User name" value={user} set={setUser} autoComplete="username" required wide autoFocus />
            <TextField
              label="Password"
              type="password"
              value={password}
              set={setPassword}
              autoComplete="current-password"
              wide
            />
          </div>
        )}
        {problem && (
          <div class="failure" role="alert">
            {problem}
          </div>
        )}
        {passwords && (
          <button type="submit" class={providers.length ? undefined : 'primary'} aria-disabled={isBusy}>
            Log in
          </button>
        )}
        {!passwords && !providers.length && <p>This broker accepts only tokens, and has no identity provider for the dashboard.</p>}
      </form>
    </main>
  );
}
