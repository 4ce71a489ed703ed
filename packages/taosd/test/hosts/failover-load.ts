/**
 * Helpers for tests that kill hosts and cut links: a load that accounts for every acknowledged row,
 * and checks of the replicas' state.
 */
import type { ChildProcess } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';
import { nodeFileSystem } from '@tdnode/common';
import { until, sql, type SqlResponse, expectEqualReplicas } from '@tdnode/testkit';
import { vnodeFolder } from '@tdnode/vnode';
import { visitIntactRecords } from '@tdnode/wal';
import { expect } from 'vitest';
import type { LabHost } from './lab.ts';

/** The number of rows to wait for before a fault, and again after it. */
const WARM_ROWS = 100;
/** The code with which the lab's client reports a timeout or a failed connection. */
export const NO_RESPONSE = -1;
const here = path.dirname(fileURLToPath(import.meta.url));
const client = path.join(here, 'failover-client.mjs');

/** The rows of a query result. */
export type Rows = NonNullable<SqlResponse['data']>;

/** Returns the rows of a statement, or none while the host or the cluster is unavailable. */
export async function rowsOrNone(host: LabHost, text: string): Promise<Rows> {
  return (await host.sql(text)).data ?? [];
}

/**
 * Checks that the server refuses a statement, with `code` if that is given. A timeout or a failed
 * connection is no refusal.
 */
export async function expectRefused(host: LabHost, text: string, code?: number): Promise<void> {
  const response = await host.sql(text);
  const message = `${text}: ${JSON.stringify(response)}`;
  expect(response.status, message).toBe('error');
  expect(response.code, message).not.toBe(NO_RESPONSE);
  if (code !== undefined) expect(response.code, message).toBe(code);
}

/** Starts the hosts and forms a cluster with an mnode on each. */
export async function formCluster(hosts: readonly LabHost[]): Promise<void> {
  const [first, ...others] = hosts as [LabHost, ...LabHost[]];
  for (const host of hosts) host.launch();
  await until(() => isServing(first));
  for (const { name } of others) await sql(first, `create dnode '${name}:6030'`);
  await until(async () => areInSync(await rowsOrNone(first, 'show mnodes'), 2, hosts.length));
}

/** Whether a host's taosd answers statements. */
export async function isServing(host: LabHost): Promise<boolean> {
  return (await host.sql('select server_status()')).status === 'succ';
}

/** Whether there are `size` rows and column `role` shows one leader and otherwise followers. */
function areInSync(rows: Rows, role: number, size: number): boolean {
  const roles = rows.map((row) => row[role]);
  const leaders = roles.filter((name) => name === 'master').length;
  return (
    roles.length === size && leaders === 1 && roles.every((r) => r === 'master' || r === 'slave')
  );
}

/** `[dnode, role]` of each replica of the one vgroup of a database. */
function replicasOf([row]: Rows): Rows {
  const pairs: unknown[][] = [];
  for (let i = 4; row !== undefined && i + 1 < row.length; i += 2)
    if (Number(row[i]) > 0) pairs.push([row[i], row[i + 1]]);
  return pairs;
}

/**
 * Resolves once every host reports all mnodes and all replicas of the database as in sync. `hosts`
 * must be the whole cluster.
 */
export async function untilInSync(
  hosts: readonly LabHost[],
  db: string,
  size = hosts.length,
): Promise<void> {
  for (const host of hosts)
    await until(async () => {
      if (!areInSync(await rowsOrNone(host, 'show mnodes'), 2, hosts.length)) return false;
      return areInSync(replicasOf(await rowsOrNone(host, `show ${db}.vgroups`)), 1, size);
    });
}

/** Returns the hosts of the database's only vgroup, leader first. */
export async function byRole(hosts: readonly LabHost[], db = 'd'): Promise<LabHost[]> {
  const replicas = replicasOf(await sql(hosts[0]!, `show ${db}.vgroups`));
  const dnodes = await sql(hosts[0]!, 'show dnodes');
  const hostOf = (id: unknown): LabHost => {
    const endPoint = String(dnodes.find((row) => row[0] === id)?.[1]);
    return hosts.find(({ name }) => endPoint.startsWith(`${name}:`))!;
  };
  const order = replicas.toSorted((a, b) => Number(b[1] === 'master') - Number(a[1] === 'master'));
  return order.map(([id]) => hostOf(id));
}

interface ClientResult {
  readonly statements: number;
  readonly turned: number;
  readonly failures: Readonly<Record<string, number>>;
  readonly longestPauseMs: number;
}

interface LoadResult {
  /** All rows below this were acknowledged. */
  readonly end: number;
  readonly writer: ClientResult;
  readonly reader: ClientResult;
  readonly staleReads: number;
}

/** A writer and a reader on a dedicated supertable. */
export class Load {
  readonly #supertable: string;
  readonly #watcher: LabHost;
  readonly #child: ChildProcess;
  #output = '';
  readonly #closed: Promise<unknown>;

  private constructor(supertable: string, hosts: readonly LabHost[]) {
    this.#supertable = supertable;
    this.#watcher = hosts[0]!;
    this.#child = hosts[0]!.start(client, supertable, hosts.map(({ name }) => name).join());
    this.#child.stdout?.setEncoding('utf8').on('data', (chunk: string) => (this.#output += chunk));
    this.#closed = new Promise((resolve) => this.#child.once('close', resolve));
  }

  /** Starts a load on the first of `hosts`, which fails over to the others. */
  static async start(supertable: string, hosts: readonly LabHost[]): Promise<Load> {
    await sql(hosts[0]!, `create table ${supertable} (ts timestamp, v int) tags (g int)`);
    const load = new Load(supertable, hosts);
    await load.untilProgress();
    return load;
  }

  /** Resolves once another `WARM_ROWS` rows have been stored. */
  async untilProgress(): Promise<void> {
    let before: number | undefined;
    await until(async () => {
      const { data } = await this.#watcher.sql(`select count(*) from ${this.#supertable}`);
      if (data === undefined) return false;
      const now = Number(data[0]?.[0] ?? 0);
      before ??= now;
      return now >= before + WARM_ROWS;
    });
  }

  /** Stops the load and checks that each of `hosts` returns exactly the acknowledged rows. */
  async end(scenario: string, hosts: readonly LabHost[]): Promise<LoadResult> {
    this.#child.kill('SIGTERM');
    await this.#closed;
    const result = JSON.parse(this.#output) as LoadResult;
    print(scenario, result);
    for (const host of hosts) {
      const rows = await sql(host, `select v from ${this.#supertable}`);
      const values = Float64Array.from(rows, ([v]) => Number(v)).toSorted();
      expect(missingOrDuplicate(values, result.end), `${scenario}, asked at ${host.name}`).toEqual(
        [],
      );
    }
    expect(result.staleReads, 'reads that missed what their own host had acknowledged before').toBe(
      0,
    );
    return result;
  }
}

/** Describes the first differences between `sorted` and 0, 1, … end - 1. */
function missingOrDuplicate(sorted: Float64Array, end: number): string[] {
  const wrong: string[] = [];
  if (sorted.length !== end) wrong.push(`${sorted.length} rows of ${end}`);
  for (let i = 0; i < end && wrong.length < 5; i++)
    if (sorted[i] !== i) wrong.push(`row ${i} is ${sorted[i]}`);
  return wrong;
}

function print(scenario: string, { writer, reader, end }: LoadResult): void {
  const failed = [writer, reader].map(({ failures }) => JSON.stringify(failures)).join(' ');
  process.stdout.write(
    `failover: ${scenario}: writes paused ${writer.longestPauseMs} ms, reads ${reader.longestPauseMs} ms; ` +
      `${end} rows, ${reader.statements} reads; failed ${failed}; turned ${writer.turned} + ${reader.turned}\n`,
  );
}

/**
 * Checks that the replicas' WALs end at the same version and agree on every record they share, then
 * compares the replicas' contents.
 */
export async function expectEqualLogs(hosts: readonly LabHost[], db = 'd'): Promise<void> {
  const [row] = await sql(hosts[0]!, `show ${db}.vgroups`);
  const vgId = Number(row![0]);
  let logs: Map<number, string>[] = [];
  await until(() => {
    logs = hosts.map((host) => logOf(vnodeFolder({ dataDir: host.dataDir }, vgId)));
    return new Set(logs.map((log) => Math.max(...log.keys()))).size === 1;
  });
  const [first, ...others] = logs;
  for (const other of others)
    for (const [version, record] of other)
      if (first!.has(version)) expect(record, `version ${version}`).toBe(first!.get(version));
  await expectEqualReplicas(hosts[0]!, db);
}

/** Term, type and checksum of each record, by version. */
function logOf(folder: string): Map<number, string> {
  const records = new Map<number, string>();
  visitIntactRecords(nodeFileSystem, `${folder}/wal`, ({ version, term, type, payload }) =>
    records.set(version, `${term} ${type} ${crc32(payload)}`),
  );
  return records;
}
