/** Whatever succeeds alone has the same result in a random mix, under the smallest memory limit. */
import { seededRandom } from '@tdnode/common';
import { until, NO_FAILOVER, WITH_POSTGRES, isFull, skipUnless } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import type { Server } from '../harness.ts';
import { hasMosquitto } from '../transfers/mosquitto.ts';
import { REQUESTS, USERS, createData } from './requests.ts';
import { startTransfers } from './transfers.ts';

beforeEach((context) => skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub'));

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 5 : 1));
const NAMES = Object.keys(REQUESTS);
const SETTINGS = {
  ...WITH_POSTGRES,
  memoryLimit: 256,
  sqlDialect: 3,
  monitor: 0,
  minTablesPerVnode: 4,
  tableIncStepPerVnode: 4,
  maxVgroupsPerDb: 2,
  ...NO_FAILOVER,
  // A dnode counts as offline after three missed reports, and a mix can starve it for three seconds.
  statusInterval: 5,
};

/** The results of the requests, each run alone. */
const alone = new Map<string, unknown>();

/** Sends every request once, and three of them six times more, all at once and in random order. */
async function runMix(seed: number, dnodes: readonly Server[]): Promise<void> {
  const random = seededRandom(seed);
  const below = (count: number): number => Math.floor(random.next() * count);
  const frequent = [1, 2, 3].flatMap(() => Array<string>(6).fill(NAMES[below(NAMES.length)]!));
  const names: string[] = [];
  for (const name of [...NAMES, ...frequent]) names.splice(below(names.length + 1), 0, name);
  const run = async (name: string) => {
    const result = REQUESTS[name]!(dnodes[below(dnodes.length)]!, USERS[below(USERS.length)]!);
    return [name, await result.catch((error: unknown) => error)];
  };
  const results = await Promise.all(names.map(run));
  expect(results, `seed ${seed}`).toEqual(names.map((name) => [name, alone.get(name)]));
}

test.each([
  ['one dnode with two HTTP threads', 1, { httpWorkers: 2 }],
  ['two dnodes with a limit per user', 2, { userMemoryLimit: 80 }],
])(
  'mixes on %s',
  async (_name, size, settings) => {
    const { first, dnodes } = await clusterOf(size, { ...SETTINGS, ...settings });
    await createData(first);
    for (const name of NAMES) alone.set(name, await REQUESTS[name]!(first, USERS[0]!));
    const transfers = await startTransfers(dnodes);
    for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++)
      await Promise.all([runMix(seed, dnodes), transfers.publish()]);
    await transfers.finish();
    for (const dnode of dnodes)
      await until(async () => {
        const metrics = await dnode.metrics();
        expect(metrics['tdnode_memory_used_bytes{part="buffers"}']).toBe(0);
        expect(metrics['tdnode_memory_used_bytes{part="queries"}']).toBe(0);
      });
    expect((await first.metrics())['tdnode_memory_waits_total']).toBeGreaterThan(0);
  },
  (CASES + 1) * 120_000,
);
