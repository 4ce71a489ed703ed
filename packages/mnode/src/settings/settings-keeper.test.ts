import { silentLogger } from '@tdnode/common';
import { OLDEST_LEVEL, type SdbRecord } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { applyRecord } from '../sdb/apply.ts';
import type { Sdb } from '../sdb/sdb.ts';
import { emptyState } from '../sdb/state.ts';
import { SettingsKeeper } from './settings-keeper.ts';

/** Three dnodes, the first two with an mnode, and one setting. */
function clusterWith(name: string) {
  const state = emptyState();
  state.featureLevel = OLDEST_LEVEL;
  for (const id of [1, 2, 3])
    state.dnodes.set(id, {
      id,
      endPoint: `h${id}:1`,
      created: 0,
      role: 0,
      isDropping: false,
      hasJoined: true,
    });
  for (const dnodeId of [1, 2]) state.mnodes.set(dnodeId, { dnodeId, created: 0, life: 0 });
  const propose = async (records: readonly SdbRecord[]) => {
    for (const record of records) applyRecord(state, record);
  };
  const sdb = { state, propose, settled: async () => {} } as unknown as Sdb;

  /** Runs a term in which dnode i has the value `files[i - 1]`, or is down. Returns the value in effect. */
  const term = async (leader: number, ...files: (string | undefined)[]) => {
    let adopted: string | undefined;
    const keeper = new SettingsKeeper({
      sdb,
      clock: new ManualClock(),
      logger: silentLogger,
      dnode: { id: leader, endPoint: '', cores: 1 },
      settingsHost: {
        file: [{ name, value: files[leader - 1]! }],
        values: {},
        adopt: ({ values }) => void (adopted = values[0]!.value),
      },
    });
    await propose(keeper.missingRecords(OLDEST_LEVEL));
    await keeper.begin();
    for (const [i, value] of files.entries())
      if (value !== undefined)
        await keeper.onReport(i + 1, { version: 0, file: [{ name, value }] });
    return adopted;
  };
  return { state, term };
}

test('a setting follows the files only when all have been edited', async () => {
  const { term } = clusterWith('timezone');
  expect(await term(1, 'a', 'b', 'b')).toBe('a');
  expect(await term(2, 'a', 'b', 'b')).toBe('a');
  expect(await term(2, undefined, 'b', 'b')).toBe('a');
  expect(await term(2, 'b', 'b', 'a')).toBe('a');
  expect(await term(2, 'b', 'b', 'b')).toBe('b');
  expect(await term(1, 'a', 'a', 'a')).toBe('a');
});

test('the dnodes with an mnode decide a setting that need not match in TDengine', async () => {
  const { term } = clusterWith('backupWal');
  expect(await term(1, '0', '0', '0')).toBe('0');
  expect(await term(1, '1', '0', '1')).toBe('0');
  expect(await term(1, '1', '1', '0')).toBe('1');
});

test.each(['timezone', 'backupWal'])('%s outlasts the dnode whose file had it', async (name) => {
  const { state, term } = clusterWith(name);
  await term(1, 'a', 'b', 'b');
  state.dnodes.delete(1);
  state.mnodes.delete(1);
  expect(await term(2, undefined, 'b', 'b')).toBe('a');
  expect(await term(2, undefined, 'c', 'c')).toBe('c');
});

test('release 0.7.0 finds postgresResults stored, with the value that it had', async () => {
  const name = 'postgresResults';
  const files = ['postgres', 'postgres', 'postgres'];
  expect(await clusterWith(name).term(1, ...files)).toBe('postgres');

  const { state, term } = clusterWith(name);
  const kept = { name, value: '0.3', origin: 'upgrade', fileValue: 'postgres', fileOwner: 1 };
  state.settings = { version: 1, values: [kept] };
  expect(await term(1, ...files)).toBe('0.3');
  expect(await term(2, ...files)).toBe('0.3');
});

test('an upgraded cluster starts without automatic splits', async () => {
  const { term } = clusterWith('autoSplit');
  expect(await term(1, '1', '1', '1')).toBe('0');
});

test('no file decides a default for clients', async () => {
  const { state, term } = clusterWith('sqlDialect');
  expect([await term(1, '3', '3', '3'), state.settings]).toEqual([undefined, undefined]);
});
