/**
 * The current build opens what earlier releases wrote: data folders, stopped cleanly or killed with rows still in the WAL, and
 * dumps. It must return the rows that the release returned. `releases/generate.mjs` writes the fixtures.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync } from 'node:zlib';
import { describe, expect, onTestFinished, test } from 'vitest';
import { expectEqualReplicas } from './check-replicas.ts';
import { TestCluster, endPoint, sql } from './cluster-harness.ts';
import type { Taosd } from './harness.ts';
import { waitForLog } from './logs.ts';
import { runTool } from './run-tool.ts';
import { until } from './wait.ts';

const RELEASES = fileURLToPath(new URL('releases', import.meta.url));
const SCENARIOS = ['single-stopped', 'single-killed', 'two-stopped', 'three-killed'];
const DATABASES = ['millis', 'micros', 'nanos', 'events'];
/** As in releases/workload.mjs. */
const SETTINGS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };

const releases = readdirSync(RELEASES, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

interface Fixture {
  readonly folder: string;
  /** The serverPort that each dnode had. */
  readonly ports: readonly number[];
  /** The rows of each query, as JSON text. */
  readonly answers: Readonly<Record<string, string>>;
}

/** Unpacks a fixture for the running test. */
function unpack(release: string, name: string): Fixture {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-upgrade-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const input = brotliDecompressSync(readFileSync(path.join(RELEASES, release, `${name}.tar.br`)));
  execFileSync('tar', ['-x', '-m', '-f', '-', '-C', folder], { input });
  const expected = readFileSync(path.join(folder, 'expected.json'), 'utf8');
  return { folder, ...(JSON.parse(expected) as Omit<Fixture, 'folder'>) };
}

function newCluster(): TestCluster {
  const cluster = new TestCluster(SETTINGS);
  onTestFinished(() => cluster.dispose());
  return cluster;
}

/** Gives the data folders to dnodes on free ports, and enters those ports in the dnodes' address lists. */
async function install({ folder, ports }: Fixture, cluster: TestCluster): Promise<void> {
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

async function send(dnode: Taosd, statement: string, login = 'root:taosdata'): Promise<string> {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, {
    method: 'POST',
    body: statement,
    headers,
  });
  return response.text();
}

/** Starts all dnodes and waits until every replica is in sync. */
async function start({ dnodes, first }: TestCluster): Promise<void> {
  await Promise.all(dnodes.map((dnode) => dnode.start()));
  for (const list of ['dnodes', 'mnodes', ...DATABASES.map((db) => `${db}.vgroups`)]) {
    await until(async () => {
      return !/"error"|"offline"|syncing|unsynced|updating/.test(await send(first, `show ${list}`));
    });
  }
}

/** The rows as text, so that 64-bit integers keep their digits. An election may fail a query, so errors are retried. */
async function rowsOf(dnode: Taosd, query: string): Promise<string> {
  let rows: string | undefined;
  await until(async () => {
    const text = await send(dnode, query);
    rows = /"data":(.*),"rows":/s.exec(text)?.[1];
    expect(rows, `${query}: ${text}`).toBeDefined();
  });
  return rows!;
}

/** Each dnode answers its share of the queries. */
async function expectAnswers(dnodes: readonly Taosd[], answers: Fixture['answers']): Promise<void> {
  const queries = Object.keys(answers);
  expect(queries.length).toBeGreaterThan(90);
  await Promise.all(
    dnodes.map(async (dnode, share) => {
      for (const query of queries.filter((_, i) => i % dnodes.length === share))
        expect(await rowsOf(dnode, query), query).toBe(answers[query]);
    }),
  );
}

async function expectUsers(dnode: Taosd): Promise<void> {
  const read = 'select * from millis.p0';
  const write = "insert into events.raw values ('2024-01-01T00:00:00Z', 1)";
  const may = async (login: string, statement: string): Promise<boolean> =>
    (await send(dnode, statement, login)).includes('"succ"');
  for (const round of [0, 1]) {
    expect(await may(`writer${round}:write-${round}`, write)).toBe(true);
    expect(await may(`reader${round}:read-${round}`, read)).toBe(true);
    expect(await may(`reader${round}:read-${round}`, write)).toBe(false);
    expect(await may(`reader${round}:replaced`, read)).toBe(false);
    expect(await may(`dropped${round}:dropped`, read)).toBe(false);
  }
}

/** The format numbers of the files of that name in a fixture. */
function formatsOf({ folder }: Fixture, name: string): number[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => path.basename(file) === name && !file.includes('_bak'))
    .map((file) => readFileSync(path.join(folder, file)).readUInt32LE(4));
}

test('the fixtures hold every released format of replica state and manifest', () => {
  const fixtures = releases.map((release) => unpack(release, 'three-killed'));
  const formats = (name: string): number[] => fixtures.flatMap((one) => formatsOf(one, name));
  expect(formats('replica')).toEqual(expect.arrayContaining([1, 2, 3]));
  expect(formats('manifest')).toEqual(expect.arrayContaining([2, 3]));
});

/** The formats of a dnode's segment files, which have it in byte 8. Undefined: compaction removed a file meanwhile. */
function segmentFormats({ dataDir }: Taosd): number[] | undefined {
  try {
    const formats = readdirSync(dataDir, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.seg'))
      .map((file) => readFileSync(path.join(dataDir, file))[8]!);
    return [...new Set(formats)];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

test('segment format 2 is written only after the last dnode is upgraded', async () => {
  // No release can run beside this build, so the dnodes report the level of a build that reads only format 1.
  const cluster = newCluster();
  const first = await cluster.join({ maxFeatureLevel: 34 });
  const second = await cluster.join({ maxFeatureLevel: 34 });
  const restart = async (dnode: Taosd, maxFeatureLevel: number): Promise<void> => {
    await dnode.stop();
    dnode.change({ maxFeatureLevel });
    await dnode.start();
    await until(async () => (await first.sql('flush database d')).status === 'succ');
  };
  const insert = async (v: number): Promise<void> => {
    const rows = [0, 1, 2].map((g) => `('t${g}', ${g}, ${1_700_000_000_000 + v}, ${v})`);
    await sql(first, `insert into d.m (tbname, g, ts, v) values ${rows.join(' ')}`);
    await sql(first, 'flush database d');
  };
  const allHave = (format: number): Promise<void> =>
    until(async () =>
      cluster.dnodes.every((dnode) => String(segmentFormats(dnode)) === `${format}`),
    );
  await sql(first, 'create database d replica 2 keep 36500');
  await sql(first, 'create table d.m (ts timestamp, v int) tags (g int)');
  await insert(1);
  await restart(first, 255);
  await waitForLog(first, 'segment format 2 waits for dnode 2');
  await insert(2);
  await allHave(1);

  await restart(second, 255);
  await insert(3);
  await allHave(2);

  // The dnode remembers the level, so the parameter no longer lowers it.
  await restart(second, 34);
  await cluster.untilReady(second);
  await insert(4);
  await allHave(2);
  expect(await sql(second, 'select count(*), sum(v) from d.m group by g')).toEqual(
    [0, 1, 2].map((g) => [4, 10, g]),
  );
  await expectEqualReplicas(first, 'd');
});

describe.each(releases)('release %s', (release) => {
  test.each(SCENARIOS)('%s: the data is unchanged, and takes new writes', async (scenario) => {
    const fixture = unpack(release, scenario);
    const cluster = newCluster();
    await install(fixture, cluster);
    const { dnodes, first } = cluster;
    await Promise.all(
      dnodes.map(({ dir }) => runTool('taosd', ['-c', path.join(dir, 'cfg'), '--check'], dir)),
    );
    await start(cluster);
    await expectAnswers(dnodes, fixture.answers);
    await expectUsers(first);

    // The continuous query still runs.
    await sql(first, 'insert into events.raw values (now, 22)');
    await until(async () =>
      (await sql(first, 'select * from events.sums')).some((row) => row[1] === 22),
    );

    // A flush in the current format, into a partition that the release wrote, keeps old and new rows.
    await sql(first, "insert into millis.p0 values ('2024-01-01T03:00:00Z', 'more')");
    await Promise.all(dnodes.map((dnode) => dnode.stop()));
    await start(cluster);
    const {
      'select * from millis.p0': _appended,
      'select * from events.raw': _streamed,
      ...unchanged
    } = fixture.answers;
    await expectAnswers(dnodes.toReversed(), unchanged);
    expect(await sql(first, 'select v from millis.p0')).toEqual([['new'], ['more']]);
  });

  test('its dump is restored', async () => {
    const { folder, answers } = unpack(release, 'dump');
    const dnode = await newCluster().join();
    const restore = ['-h', 'localhost', '-P', String(dnode.port), '-i', 'dump'];
    for (const mode of [['--check'], [], ['--verify']])
      await runTool('taosdump', [...restore, ...mode], folder);
    await expectAnswers([dnode], answers);
  });
});
