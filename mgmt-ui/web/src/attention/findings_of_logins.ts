// Login backends whose last request has failed. Pure.

import type { LoginBackend } from '../api/types';
import { link } from '../route/route';
import { time } from '../ui/value';
import type { Finding } from './finding';

// A backend is asked only when somebody logs in, so an old failure says nothing about the present.
const kRecent = 600_000; // milliseconds

export function loginFindings(backends: LoginBackend[], now: number): Finding[] {
  const failing = backends.filter((one) => one.failing_since !== undefined && now - (one.failed_at ?? 0) < kRecent);
  return [...new Set(failing.map((one) => one.name))].map((name) => ({
    id: `login backend ${name}`,
    tone: 'bad',
    weight: 800,
    title: `The login backend ${name} is failing`,
    reason: name === 'oauth2'
      ? 'The identity provider does not answer properly. Tokens with a known signing key still work, and others are refused.'
      : 'Its users cannot log in, and their connections are refused what the backend has not granted yet.',
    details: failing.filter((one) => one.name === name).map((one) => `${one.node}, since ${time(one.failing_since)}: ${one.last_error ?? ''}`),
    fix: 'Check that the server runs, that this node can reach it, and that its certificate is valid.',
    href: link(['logins']),
  }));
}
