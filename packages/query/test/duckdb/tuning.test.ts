/**
 * No threshold and no rule changes a result. Each case runs with all thresholds at their usual, least
 * and greatest values. Then each setting is tried alone, on cases that were seen to consult it.
 */
import { SqlType, TaosError, seededRandom } from '@tdnode/common';
import { allRowsOf, LocalCluster } from '@tdnode/testcluster';
import { isFull, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import {
  ALL_GREATEST,
  ALL_LEAST,
  RULES_OFF,
  thresholdAt,
  watchSubjects,
  withSettings,
} from '../tuning.ts';
import type { Setting } from '../tuning.ts';
import { difference, type Row } from './compare.ts';
import { makeDataSet, type DataSet } from './data.ts';
import { connectTo, duckRows, isAmbiguous, mayLackMemory, openDuckDB } from './oracle.ts';
import { makeCase } from './query.ts';
import { RARE_CASES, type FixedCase } from './rare-cases.ts';

const FIRST = Number(process.env['TDNODE_SEED'] ?? 0);
const DATA_SETS = Number(process.env['TDNODE_DATA_SETS'] ?? (isFull ? 3 : 1));
const CASES = isFull ? 500 : 150;
const CASES_PER_SETTING = isFull ? 20 : 5;
/** These tables have no rollups, so rollup-queries.test.ts tries their thresholds. */
const OF_ROLLUPS = ['MAX_KNOWN_WINDOWS', 'MAX_RANGE_CURSORS', 'ROLLUP_CHUNK_TABLES'];
const MAX_FAULTS = 20;
const MIB = 1024 * 1024;

/** The conditions under which all cases run, and to which one setting is then added. */
interface Base {
  readonly name: string;
  readonly settings: readonly Setting[];
  readonly memoryBytes: number;
}

const USUAL: Base = { name: 'usual', settings: [], memoryBytes: 64 * MIB };
/** Its settings let so few rows take the paths of many: a merge thread, which can spill, and states in pieces. */
const LITTLE_MEMORY: Base = {
  name: 'little memory',
  settings: [
    thresholdAt('MAX_LOCAL_INPUTS', 0),
    thresholdAt('FEW_COMPARED_TABLES', 0),
    thresholdAt('MAX_OWN_SLOTS', 16),
    thresholdAt('MAX_SPARSE_SLOTS', 16),
    thresholdAt('SLOTS_PER_CHECK', 16),
  ],
  memoryBytes: 2 * MIB,
};
const BASES: readonly Base[] = [
  USUAL,
  LITTLE_MEMORY,
  { ...USUAL, name: 'all least', settings: ALL_LEAST },
  { ...USUAL, name: 'all greatest', settings: ALL_GREATEST },
];

interface Trial {
  readonly name: string;
  readonly one: FixedCase;
  readonly expected: readonly Row[];
  readonly base: Base;
}

const consulted = watchSubjects();

/** Returns the rows, or the error message. A new coordinator has no plans from other settings. */
async function run(
  cluster: LocalCluster,
  { td, dialect }: FixedCase,
  { memoryBytes }: Base,
  { ticksPerMs }: DataSet,
): Promise<Row[] | string> {
  const coordinator = cluster.first.newCoordinator({ queryMemoryBytes: memoryBytes });
  const client = { user: 'root', password: '', pathDb: 'd', clientAddress: '127.0.0.1' };
  try {
    const result = await coordinator.query(td, { ...client, dialect, signal: undefined });
    const perUnit = result.columns.map(({ type }) => (type === SqlType.TIMESTAMP ? ticksPerMs : 1));
    const cellOf = (value: unknown, at: number): Row[number] => {
      if (value === null || typeof value === 'string') return value;
      return perUnit[at] === 1 ? Number(value) : Math.round(Number(value) / perUnit[at]!);
    };
    return (await allRowsOf(result.batches)).map((row) => row.map(cellOf));
  } catch (error) {
    if (!(error instanceof TaosError)) return `failed: ${(error as Error).stack}`;
    return `refused: ${error.message}: ${error.detail}`;
  }
}

const firstSeeds = Array.from({ length: DATA_SETS }, (_, i) => FIRST + i * CASES);

test.each(firstSeeds)('settings, with the cases from %i', { timeout: 900_000 }, async (first) => {
  const settings = { maxVgroupsPerDb: 3, minTablesPerVnode: 4, tableIncStepPerVnode: 4 };
  const cluster = new LocalCluster({ settings: { ...settings, queryTimeout: 60 } });
  await cluster.join();
  const instance = await openDuckDB();
  const duck = await connectTo(instance);
  onTestFinished(async () => {
    duck.closeSync();
    instance.closeSync();
    await cluster.close();
  });
  const data = makeDataSet(Math.floor(first / CASES), 'd');
  for (const statement of data.duck) await duck.run(statement);
  for (const statement of data.td) await sql(cluster.first, statement);

  const faults: string[] = [];
  const check = async ({ name, one, expected, base }: Trial, setting?: Setting): Promise<void> => {
    const actual = await withSettings([...base.settings, ...(setting ? [setting] : [])], () => {
      consulted.clear();
      return run(cluster, one, base, data);
    });
    if (base === LITTLE_MEMORY && mayLackMemory(one.td, actual)) return;
    const fault = typeof actual === 'string' ? actual : difference(one, actual, expected);
    if (fault === undefined) return;
    const where = `${name}, ${base.name}, ${setting?.name ?? 'alone'}`;
    process.stderr.write(`${where}: ${fault}\n${one.td}\n\n`);
    expect(faults.push(where), 'the faults so far').toBeLessThan(MAX_FAULTS);
  };

  const cases = new Map(RARE_CASES.map((one, i) => [`rare case ${i}`, one]));
  for (let seed = first; seed < first + CASES; seed++) cases.set(`case ${seed}`, makeCase(seed));
  const trialsBySubject = new Map<string, Trial[]>();
  for (const [name, one] of cases) {
    const usual = await run(cluster, one, USUAL, data);
    if (isAmbiguous(usual)) continue;
    const expected = one.duck === undefined ? (usual as Row[]) : await duckRows(duck, one.duck);
    for (const base of one.onlyFor === undefined ? BASES : [LITTLE_MEMORY]) {
      const trial = { name, one, expected, base };
      await check(trial);
      if (expected.length === 0) continue;
      const subjects = [...consulted].filter((subject) => subject === (one.onlyFor ?? subject));
      for (const subject of subjects)
        trialsBySubject.set(subject, [...(trialsBySubject.get(subject) ?? []), trial]);
    }
  }

  const random = seededRandom(first);
  const unconsulted = new Set<string>();
  for (const setting of [...ALL_LEAST, ...ALL_GREATEST, ...RULES_OFF]) {
    // Under a base that has the setting already, it would change nothing.
    const trials = (trialsBySubject.get(setting.subject) ?? []).filter(
      ({ base }) => !base.settings.includes(setting),
    );
    if (!trialsBySubject.has(setting.subject)) unconsulted.add(setting.subject);
    for (let i = 0; i < CASES_PER_SETTING && trials.length > 0; i++) {
      const [trial] = trials.splice(Math.floor(random.next() * trials.length), 1);
      await check(trial!, setting);
    }
  }
  expect(faults).toEqual([]);
  // The rare cases are made for the first data set. A new threshold or rule may need one more.
  if (first === 0) expect([...unconsulted]).toEqual(OF_ROLLUPS);
});
