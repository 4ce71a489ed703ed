/**
 * The current login. The password stays in this browser tab: in memory, and in `sessionStorage` so
 * that it survives a reload. It is sent only in a header, never in a URL.
 */

/** A login that the server has accepted. */
export interface Session {
  readonly user: string;
  /** The value of `Authorization`. */
  readonly authorization: string;
}

const KEY = 'tdnode-session';

/** Builds the session for a user and password. */
export function sessionOf(user: string, password: string): Session {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  return { user, authorization: `Basic ${btoa(String.fromCodePoint(...bytes))}` };
}

/** Returns the session that this tab saved before a reload. */
export function savedSession(): Session | undefined {
  const text = sessionStorage.getItem(KEY);
  return text === null ? undefined : (JSON.parse(text) as Session);
}

/** Saves the session for this tab, or clears it if undefined. */
export function saveSession(session: Session | undefined): void {
  if (session === undefined) sessionStorage.removeItem(KEY);
  else sessionStorage.setItem(KEY, JSON.stringify(session));
}
