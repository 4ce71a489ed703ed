/** Opens the fixtures that `generate.mjs` has written with earlier releases. */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { endPoint, isFull, sql, until } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { RELEASES } from './release-list.ts';

const FIXTURES = import.meta.dirname;
const DATABASES = ['millis', 'micros', 'nanos', 'events'];
/** As in releases/workload.mjs. */
const SETTINGS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };

/** The commits of all releases that have fixtures. */
export const releases = readdirSync(FIXTURES, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

/** Release 0.2.0, whose data has the most to migrate. */
const OLDEST_WITH_LEVELS = 'ca3587d0';

/** Only the full run opens the fixtures of the other releases. */
export const opened = isFull ? releases : [RELEASES[0]!.commit, OLDEST_WITH_LEVELS];

/** Those of the `opened` releases that have this fixture. */
export function releasesWith(scenario: string): string[] {
  return opened.filter((release) => existsSync(path.join(FIXTURES, release, `${scenario}.tar.br`)));
}

export interface Fixture {
  readonly folder: string;
  /** The serverPort that each dnode had. */
  readonly ports: readonly number[];
  /** The rows of each query, as JSON text. */
  readonly answers: Readonly<Record<string, string>>;
  /** For `features` and `undos`: when it was written, and the tokens of each round. `customers` and `limits` have only the time. */
  readonly time: number;
  readonly resumeTokens: readonly string[];
  readonly accessTokens: readonly string[];
  /** For `transfers` and `corrections`, which also have a `time`: the token of their pipes. */
  readonly pipeToken: string;
  /** For `statements`: the answers in the dropped databases, and for 0.6.0 in the undropped supertable. */
  readonly droppedAnswers: Fixture['answers'];
  readonly undropAnswers: Fixture['answers'];
  /** The last version of the vnode with that supertable. */
  readonly undropVersion: number;
}

/** Unpacks a fixture for the running test. */
export function unpack(release: string, name: string): Fixture {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-upgrade-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const input = brotliDecompressSync(readFileSync(path.join(FIXTURES, release, `${name}.tar.br`)));
  execFileSync('tar', ['-x', '-m', '-f', '-', '-C', folder], { input });
  const expected = readFileSync(path.join(folder, 'expected.json'), 'utf8');
  return { folder, ...(JSON.parse(expected) as Omit<Fixture, 'folder'>) };
}

export function newCluster(settings = {}): TestCluster {
  const cluster = new TestCluster({ ...SETTINGS, ...settings });
  onTestFinished(() => cluster.dispose());
  return cluster;
}

/** Gives the data folders to dnodes on free ports, and enters those ports in the dnodes' address lists. */
export async function install({ folder, ports }: Fixture, cluster: TestCluster): Promise<void> {
  for (const i of ports.keys()) {
    const dnode = await cluster.add();
    cpSync(path.join(folder, `dnode${i + 1}`), dnode.dataDir, { recursive: true });
  }
  const moved = (_: string, port: string): string =>
    endPoint(cluster.dnodes[ports.indexOf(Number(port))]!);
  for (const { dataDir } of cluster.dnodes) {
    for (const name of ['dnodeEps.json', 'mnodeEpSet.json']) {
      const file = path.join(dataDir, 'dnode', name);
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/localhost:(\d+)/g, moved));
    }
  }
}

export async function send(
  dnode: Taosd,
  statement: string,
  login = 'root:taosdata',
): Promise<string> {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, {
    method: 'POST',
    body: statement,
    headers,
  });
  return response.text();
}

/** Starts all dnodes and waits until every replica is in sync. */
export async function start({ dnodes, first }: TestCluster): Promise<void> {
  await Promise.all(dnodes.map((dnode) => dnode.start()));
  for (const list of ['dnodes', 'mnodes', ...DATABASES.map((db) => `${db}.vgroups`)]) {
    await until(async () => {
      return !/"error"|"offline"|syncing|unsynced|updating/.test(await send(first, `show ${list}`));
    });
  }
}

/** The rows as text, so that 64-bit integers keep their digits. An election may fail a query, so errors are retried. */
export async function rowsOf(dnode: Taosd, query: string): Promise<string> {
  let rows: string | undefined;
  await until(async () => {
    const text = await send(dnode, query);
    rows = /"data":(.*),"rows":/s.exec(text)?.[1];
    expect(rows, `${query}: ${text}`).toBeDefined();
  });
  return rows!;
}

/** Spreads the queries over the dnodes and checks their results. */
export async function expectAnswers(
  dnodes: readonly Taosd[],
  answers: Fixture['answers'],
): Promise<void> {
  const queries = Object.keys(answers);
  expect(queries.length).toBeGreaterThan(90);
  await Promise.all(
    dnodes.map(async (dnode, share) => {
      for (const query of queries.filter((_, i) => i % dnodes.length === share))
        expect(await rowsOf(dnode, query), query).toBe(answers[query]);
    }),
  );
}

/**
 * Starts a dnode whose clock is set to `time`, before dropped tables and retained WAL have expired.
 */
export function startAt(dnode: Taosd, time: number): Promise<void> {
  const preload = new URL('../wrong-clock.mjs', import.meta.url).href;
  const variables = [`CLOCK_OFF_MS=${time - Date.now()}`, `CLOCK_OFF_WHILE=${dnode.dir}`];
  return dnode.start(['env', `NODE_OPTIONS=--import=${preload}`, ...variables]);
}

export const valuesOf = async (dnode: Taosd, table: string): Promise<unknown[]> =>
  (await sql(dnode, `select v from ${table} order by v`)).flat();

/** Checks the results of all queries on one dnode. */
export async function expectRecorded(
  dnode: Taosd,
  { answers }: Pick<Fixture, 'answers'>,
): Promise<void> {
  for (const [query, rows] of Object.entries(answers)) {
    // The release that recorded the result left out the group of NULL.
    const comparable = query.replace(' group by path ', ' where path is not null group by path ');
    expect(await rowsOf(dnode, comparable), query).toBe(rows);
  }
}
