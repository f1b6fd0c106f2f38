// A real OpenID provider on the loopback address, with its own login page. Any name and password log
// in, and the name `nobody` gets no scopes.
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Provider from 'oidc-provider';

export class IdentityProvider {
  static async listen() {
    const made = new IdentityProvider();
    made.directory = mkdtempSync(join(tmpdir(), 'coney-provider-'));
    const [key, cert] = ['key.pem', 'cert.pem'].map((name) => join(made.directory, name));
    execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=localhost',
      '-addext', 'subjectAltName=DNS:localhost', '-keyout', key, '-out', cert], { stdio: 'ignore' });
    made.server = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, (request, response) =>
      made.handle ? made.handle(request, response) : response.writeHead(503).end());
    await once(made.server.listen(0, '127.0.0.1'), 'listening');
    made.url = `https://localhost:${made.server.address().port}`;
    made.settings = ['auth_backends.1=oauth2', 'auth_backends.2=internal', 'auth_oauth2.resource_server_id=rabbitmq',
      `auth_oauth2.issuer=${made.url}`, `auth_oauth2.https.cacertfile=${cert}`, 'auth_oauth2.additional_scopes_key=roles',
      'management.oauth_enabled=true', 'management.oauth_client_id=dashboard'];
    return made;
  }

  // `bases`: the addresses of the dashboards. `seconds`: how long an access token lasts.
  serve(bases, { secret, seconds = 600 } = {}) {
    const provider = new Provider(this.url, {
      clients: [{
        client_id: 'dashboard',
        ...(secret ? { client_secret: secret, token_endpoint_auth_method: 'client_secret_post' } : { token_endpoint_auth_method: 'none' }),
        grant_types: ['authorization_code', 'refresh_token'],
        redirect_uris: bases.map((base) => `${base}/js/oidc-oauth/login-callback.html`),
        post_logout_redirect_uris: bases.map((base) => `${base}/`),
      }],
      jwks: { keys: [generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' })] },
      cookies: { keys: ['of a test'] },
      claims: { profile: ['name'] },
      pkce: { required: () => true },
      clientBasedCORS: () => true,
      issueRefreshToken: () => true,
      ttl: { AccessToken: seconds, IdToken: 600, RefreshToken: 600, Session: 600, Interaction: 600, Grant: 600 },
      extraTokenClaims: (_, token) => ({ roles: token.accountId === 'nobody' ? [] : ['rabbitmq.tag:administrator', 'rabbitmq.configure:*/*'] }),
      features: {
        resourceIndicators: {
          defaultResource: () => 'urn:rabbitmq',
          useGrantedResource: () => true,
          getResourceServerInfo: () => ({ scope: '', audience: 'rabbitmq', accessTokenFormat: 'jwt' }),
        },
      },
    });
    // The sample pages import a web font, and a test must not reach another host.
    provider.use(async (context, next) => {
      await next();
      if (typeof context.body === 'string') context.body = context.body.replace(/@import url\([^)]*\);/g, '');
    });
    this.grants = 0;
    provider.on('grant.success', () => ++this.grants);
    this.handle = provider.callback();
  }

  stop() {
    this.server.closeAllConnections();
    this.server.close();
    rmSync(this.directory, { recursive: true, force: true });
  }
}
