/** A client of a server's REST port on loopback, whether the server is a process or runs in this one. */
import { PortOffset } from '@tdnode/launch';

/** The body of a response to a statement. */
export interface SqlResponse {
  readonly status: 'succ' | 'error';
  readonly code?: number;
  readonly desc?: string;
  readonly head?: readonly string[];
  /** The name, type number and width of each column. */
  readonly column_meta?: readonly (readonly [string, number, number])[];
  readonly data?: readonly (readonly unknown[])[];
  readonly rows?: number;
}

/** Settings that open `ServerClient.postgresPort`. */
export const WITH_POSTGRES = { postgresHost: '127.0.0.1' };

/**
 * Settings for a busy cluster that cannot run in a `*.sim.test.ts`, and in which no host fails. In
 * real time, a dnode whose event loop is starved for 1.2 s counts as lost, which fails statements.
 */
export const NO_FAILOVER = { electionTimeout: 10_000 };

/** Sends one statement as root. */
export async function postSql(
  url: string,
  text: string,
  signal?: AbortSignal,
): Promise<SqlResponse> {
  const answer = await fetch(url, {
    method: 'POST',
    body: text,
    headers: { authorization: `Basic ${Buffer.from('root:taosdata').toString('base64')}` },
    signal: signal ?? null,
  });
  return (await answer.json()) as SqlResponse;
}

/** A client's view of a server. */
export class ServerClient {
  /** The server's `serverPort`. */
  port: number;

  constructor(port: number) {
    this.port = port;
  }

  get rest(): string {
    return `http://127.0.0.1:${this.port + PortOffset.rest}`;
  }

  /** Open if the settings include `WITH_POSTGRES`. */
  get postgresPort(): number {
    return this.port + PortOffset.postgres;
  }

  /** The address for a PostgreSQL client. `login` is `user:password`. */
  postgresUrl(database = 'postgres', login = 'root:taosdata'): string {
    return `postgresql://${login}@127.0.0.1:${this.postgresPort}/${database}`;
  }

  /** Sends one statement and resolves with the JSON response. Rejects if the connection fails. */
  sql(text: string, url = '/rest/sql', signal?: AbortSignal): Promise<SqlResponse> {
    return postSql(this.rest + url, text, signal);
  }

  /** The values of `/metrics`, by name with labels. */
  async metrics(): Promise<Record<string, number>> {
    const page = await (await fetch(`${this.rest}/metrics`)).text();
    const lines = page.matchAll(/^([^#\n].*) (\S+)$/gmu);
    return Object.fromEntries(Array.from(lines, ([, name, value]) => [name, Number(value)]));
  }
}

/** `fqdn:port` of a dnode on loopback. */
export function endPoint({ port }: ServerClient): string {
  return `localhost:${port}`;
}

/** Runs a statement that must succeed and returns its rows. */
export async function sql(
  dnode: Pick<ServerClient, 'sql'>,
  text: string,
): Promise<NonNullable<SqlResponse['data']>> {
  const answer = await dnode.sql(text);
  // TDengine 3's format has a code, but no status.
  if ((answer.code ?? 0) !== 0) throw new Error(`${text}: ${answer.code} ${answer.desc}`);
  return answer.data ?? [];
}

/** Runs a statement that must fail and returns its error message and detail. */
export async function refusal(dnode: ServerClient, text: string): Promise<string> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body: text });
  const { status, desc } = (await response.json()) as SqlResponse;
  if (status !== 'error') throw new Error(`${text}: did not fail`);
  return `${desc}: ${response.headers.get('x-taos-detail')}`;
}

/** The rows of a statement that must succeed, as objects. */
export async function objectsOf(
  server: Pick<ServerClient, 'sql'>,
  text: string,
): Promise<Record<string, unknown>[]> {
  const { head = [], data, desc } = await server.sql(text);
  if (data === undefined) throw new Error(`${text}: ${desc}`);
  return data.map((row) => Object.fromEntries(head.map((name, i) => [name, row[i]])));
}

/** Whether a GET succeeds. Returns false if the connection fails. */
export function isResponding(url: string): Promise<boolean> {
  return fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );
}
