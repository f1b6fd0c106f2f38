// Logs in at an identity provider, by the code flow with PKCE. The access token opens an ordinary
// session, and each renewed token opens the next. The library is loaded only where it is needed.

import type { UserManager } from 'oidc-client-ts';
import { path, request } from '../api/client';
import { restartStream } from '../api/live_stream';

export interface Provider {
  id: string;
  label: string;
  authority: string;
  metadata_url: string;
  endpoints: Record<string, string>;
  client_id: string;
  has_secret: boolean;
  scopes: string;
  authorization_parameters: Record<string, string>;
  token_parameters: Record<string, string>;
}

export interface LoginOptions {
  passwords: boolean;
  providers: Provider[];
}

const kChosen = 'coney.provider'; // in the tab's storage, as the tokens are
let manager: UserManager | undefined;

async function managerOf(provider: Provider): Promise<UserManager> {
  const { UserManager } = await import('oidc-client-ts');
  const below = (where: string) => new URL(where, location.href).href;
  // The broker adds the client's secret.
  const forwarded = provider.has_secret && { token_endpoint: below('api/coney/login/token' + path(provider.id)) };
  const endpoints = { ...provider.endpoints, ...forwarded };
  manager?.stopSilentRenew();
  manager = new UserManager({
    authority: provider.authority || below('.'),
    ...(provider.metadata_url ? { metadataUrl: provider.metadata_url, metadataSeed: endpoints } : { metadata: endpoints }),
    client_id: provider.client_id,
    scope: provider.scopes,
    redirect_uri: below('js/oidc-oauth/login-callback.html'),
    post_logout_redirect_uri: below('.'),
    extraQueryParams: provider.authorization_parameters,
    extraTokenParams: provider.token_parameters,
  });
  return manager;
}

async function openSession(token: string): Promise<void> {
  await request({ method: 'POST', path: '/login', body: { username: '', password: token } });
  restartStream(); // The stream has the cookie of the earlier token.
}

export async function goToProvider(provider: Provider): Promise<void> {
  sessionStorage.setItem(kChosen, JSON.stringify(provider));
  await (await managerOf(provider)).signinRedirect({ state: location.hash });
}

// Ends a login from which the browser has just returned, or goes on renewing an earlier one.
export async function resumeProvider(): Promise<void> {
  const chosen = sessionStorage.getItem(kChosen);
  if (!chosen) return;
  const own = await managerOf(JSON.parse(chosen) as Provider);
  const address = location.href;
  if (new URLSearchParams(location.search).has('state')) {
    history.replaceState(null, '', location.pathname);
    const user = await own.signinRedirectCallback(address);
    if (typeof user.state === 'string' && user.state.startsWith('#')) location.hash = user.state;
    await openSession(user.access_token);
  } else {
    const known = await own.getUser();
    const renewed = known?.expired && known.refresh_token ? await own.signinSilent().catch(() => null) : null;
    if (renewed) await openSession(renewed.access_token);
  }
  // If this fails, the session ends with its token.
  own.events.addUserLoaded((user) => openSession(user.access_token).catch(() => undefined));
}

// Also ends the session at the provider, if the provider offers that.
export async function leaveProvider(): Promise<void> {
  const own = manager;
  manager = undefined;
  sessionStorage.removeItem(kChosen);
  if (!own) return;
  own.stopSilentRenew();
  const canEnd = (await own.getUser()) && (await own.metadataService.getEndSessionEndpoint().catch(() => undefined));
  await (canEnd ? own.signoutRedirect() : own.removeUser());
}
