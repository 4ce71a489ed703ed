/**
 * The current login. The password stays in this browser tab: in memory, and in `sessionStorage` so
 * that it survives a reload. It is sent only in a header, never in a URL.
 */
import { dialectNamed, findZone, timeZone, type SqlDialect, type TimeZone } from '@tdnode/common';
import { serverErrorOf } from './server-error.ts';

/** A login that the server has accepted. */
export interface Session {
  readonly user: string;
  /** The value of `Authorization`. */
  readonly authorization: string;
  /** Every statement runs in this zone, and every time is shown in it. Choosing another makes a new `Session`. */
  readonly zone: TimeZone;
  /** The zone of clients that name none; undefined if the browser does not know it. */
  readonly serverZone: TimeZone | undefined;
  /** Whether neither the user nor the cluster has chosen a dialect other than the default, 2. */
  readonly lacksDialect?: boolean;
  /** On the Query page, the database of the last `use`. */
  readonly db?: string | undefined;
}

/** A session in storage. Older consoles stored no zones. */
interface SavedSession extends Pick<Session, 'user' | 'authorization' | 'lacksDialect'> {
  readonly zone?: string;
  readonly serverZone?: string | undefined;
}

const KEY = 'tdnode-session';
const ZONE_KEY = 'tdnode-zone';

/** Undefined if the system's zone has no name. */
export function browserZone(): TimeZone | undefined {
  return findZone(new Intl.DateTimeFormat().resolvedOptions().timeZone);
}

function authorizationOf(user: string, password: string): string {
  const bytes = new TextEncoder().encode(`${user}:${password}`);
  return `Basic ${btoa(String.fromCodePoint(...bytes))}`;
}

function post(
  authorization: string,
  sql: string,
  parameters: Readonly<Record<string, string>>,
): Promise<Response> {
  return fetch(`/rest/sqlutc?${new URLSearchParams({ ...parameters, response_format: '2' })}`, {
    method: 'POST',
    headers: { Authorization: authorization },
    body: sql,
  });
}

function selectZone(authorization: string, tz: string): Promise<Response> {
  return post(authorization, 'select timezone()', { tz });
}

/** The cells of the lists that name dialects; undefined where the server does not tell. */
interface DialectSettings {
  /** The user's own dialect, or `default`. */
  readonly own: unknown;
  /** `sqlDialect`, and where its value comes from. */
  readonly value: unknown;
  readonly origin: unknown;
}

async function dialectSettings(user: string, authorization: string): Promise<DialectSettings> {
  const rowsOf = async (sql: string): Promise<readonly (readonly unknown[])[]> => {
    const response = await post(authorization, sql, { dialect: '2' });
    return response.ok ? ((await response.json()) as { readonly data: unknown[][] }).data : [];
  };
  const [users, settings] = await Promise.all([
    rowsOf('show users full'),
    rowsOf('show cluster settings'),
  ]);
  const own = users.find(([name]) => name === user)?.at(-1);
  const [, value, , origin] = settings.find(([name]) => name === 'sqlDialect') ?? [];
  return { own, value, origin };
}

/** False if the server does not tell. The editor then runs in the dialect that the server chooses. */
async function lacksDialect(user: string, authorization: string): Promise<boolean> {
  const { own, value, origin } = await dialectSettings(user, authorization);
  return own === 'default' && value === '2' && origin === 'default';
}

/** The dialect of this user's statements that choose none; undefined if the server does not tell. */
export async function defaultDialect({
  user,
  authorization,
}: Session): Promise<SqlDialect | undefined> {
  const { own, value } = await dialectSettings(user, authorization);
  return dialectNamed(String(own === 'default' ? value : own));
}

/**
 * Verifies a login, or throws ServerError. The session gets the zone last chosen in this browser,
 * or else the browser's. If the server does not know that zone, it gets the server's.
 */
export async function logIn(user: string, password: string): Promise<Session> {
  const authorization = authorizationOf(user, password);
  const response = await selectZone(authorization, '');
  if (!response.ok) throw await serverErrorOf(response);
  const { data } = (await response.json()) as { readonly data: readonly [readonly [string]] };
  const serverZone = findZone(data[0][0]);
  const wanted = findZone(localStorage.getItem(ZONE_KEY)) ?? browserZone();
  const isKnown = wanted !== undefined && (await selectZone(authorization, wanted.name)).ok;
  return {
    user,
    authorization,
    zone: isKnown ? wanted : (serverZone ?? timeZone('UTC')),
    serverZone,
    lacksDialect: await lacksDialect(user, authorization),
  };
}

/** Returns the session in another zone, which later logins in this browser also start with. */
export function chooseZone(session: Session, name: string): Session {
  localStorage.setItem(ZONE_KEY, name);
  return { ...session, zone: timeZone(name) };
}

/** Returns the session that this tab saved before a reload. */
export function savedSession(): Session | undefined {
  const text = sessionStorage.getItem(KEY);
  if (text === null) return undefined;
  const saved = JSON.parse(text) as SavedSession;
  const zone = findZone(saved.zone);
  return zone && { ...saved, zone, serverZone: findZone(saved.serverZone) };
}

/** Saves the session for this tab, or clears it if undefined. */
export function saveSession(session: Session | undefined): void {
  if (session === undefined) {
    sessionStorage.removeItem(KEY);
    return;
  }
  const saved: SavedSession = {
    ...session,
    zone: session.zone.name,
    serverZone: session.serverZone?.name,
  };
  sessionStorage.setItem(KEY, JSON.stringify(saved));
}
