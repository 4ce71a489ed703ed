/**
 * A large checkpoint is written over many event loop iterations. It reflects its version regardless
 * of later changes, and appears atomically.
 */
import { silentLogger, systemClock } from '@tdnode/common';
import { OLDEST_LEVEL, encodeChanges, type SdbRecord } from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { readCheckpoint } from './checkpoint.ts';
import { encodeCheckpoint } from '../testing/encode-checkpoint.ts';
import { SdbMachine } from './sdb-machine.ts';

const TABLES = 40_000;
const DIR = '/mnode';

/** A state machine with one large supertable, whose checkpoint is being written. */
class Bench {
  readonly fs = new MemoryFileSystem();
  readonly tasks: (() => void)[] = [];
  readonly machine: SdbMachine;
  readonly reported: Uint8Array;
  written = 0;

  constructor() {
    this.fs.makeFolder(DIR);
    this.machine = new SdbMachine({
      fs: this.fs,
      dir: DIR,
      clock: systemClock,
      logger: silentLogger,
      soon: (runTask) => void this.tasks.push(runTask),
      onRole: () => {},
      checkpointAfterWalBytes: 1,
    });
    const tables = Array.from({ length: TABLES }, (_, i) => ({
      uid: 10 + i,
      name: `t${i}`,
      tags: [],
    }));
    const payload = encodeChanges([{ kind: 'createTables', schemaUid: 5, tables }]);
    const schema = { version: 1, columns: [], tags: [] };
    const [db, created] = ['d', 1];
    this.take(1, { kind: 'setFeatureLevel', level: OLDEST_LEVEL });
    this.take(1, { kind: 'putDb', name: db, created, options: defaultMnodeConfig.dbDefaults });
    this.take(2, { kind: 'addVgroup', db, vgId: 2, replicas: [1] });
    this.take(3, {
      kind: 'putSchema',
      db,
      uid: 5,
      name: 'm',
      isStable: true,
      created,
      nextColId: 1,
      nextTagId: 1,
      schema,
    });
    this.take(4, {
      kind: 'putChildren',
      db,
      created,
      fill: { room: 0, current: 0 },
      runs: [{ vgId: 2, payload }],
    });
    this.take(5, { kind: 'told' });
    this.reported = encodeCheckpoint(this.machine.state, 5);
    this.machine.writeDue((error) => {
      if (error !== undefined) throw error;
      this.written++;
    });
  }

  take(version: number, record: SdbRecord): void {
    this.machine.applyBatch(version, 100, [record]);
  }

  /** The state on disk, in the form of `reported`. */
  get stored(): Uint8Array {
    return encodeCheckpoint(readCheckpoint(this.fs, DIR).state, 5);
  }

  /** Runs the next scheduled task. Returns false if there is none. */
  runTask(): boolean {
    const next = this.tasks.shift();
    next?.();
    return next !== undefined;
  }
}

test('the checkpoint includes tables that are dropped while it is written', () => {
  const bench = new Bench();
  expect(bench.runTask()).toBe(true);
  bench.take(6, { kind: 'dropStable', db: 'd', uid: 5 });
  expect(bench.fs.exists(`${DIR}/checkpoint`)).toBe(false);
  let tasks = 1;
  while (bench.runTask()) tasks++;
  expect(tasks).toBeGreaterThan(1);
  expect([bench.written, bench.machine.filesVersion]).toEqual([1, 5]);
  expect(Buffer.compare(bench.stored, bench.reported)).toBe(0);
  expect(readCheckpoint(bench.fs, DIR).state.dbs.get('d')?.tables.size).toBe(TABLES);
});

test('shutdown writes the rest of the checkpoint', () => {
  const bench = new Bench();
  bench.runTask();
  bench.machine.finishWriting();
  expect(Buffer.compare(bench.stored, bench.reported)).toBe(0);
  while (bench.runTask());
  expect(bench.written).toBe(0);
});

test('a rollback abandons the checkpoint', () => {
  const bench = new Bench();
  bench.runTask();
  bench.machine.rollback(0, []);
  while (bench.runTask());
  expect([bench.written, bench.fs.exists(`${DIR}/checkpoint`)]).toEqual([0, false]);
  expect(bench.machine.state.dbs.size).toBe(0);
});
