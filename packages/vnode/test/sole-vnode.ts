/** A vnode without other replicas, on a disk in memory, which tests write to without an engine. */
import {
  SqlType,
  SubmitWriter,
  TaosError,
  cellAt,
  markSubmit,
  silentLogger,
  writeCells,
  type Cell,
  type DbOptions,
  type Schema,
  type SubmitMark,
} from '@tdnode/common';
import { encodeChanges, type Change, type VnodeConfig } from '@tdnode/contracts';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { onTestFinished } from 'vitest';
import { asWrite, metersConfig } from '../src/fixtures/meters.ts';
import { replicationWithoutTransport } from '../src/replication/open-replica.ts';
import { runWrites } from '../src/run-writes.ts';
import { VnodeScan } from '../src/vnode-scan.ts';
import type { VnodeWrite } from '../src/vnode-write.ts';
import { Vnode, type VnodeServices } from '../src/vnode.ts';

/** The uids of a supertable with the tables `A` and `B`, of one with `PUMP`, and of a normal table. */
export const [METERS, A, B, PUMPS, PUMP, PLAIN] = [100, 101, 102, 200, 201, 300];

/** The schema of both supertables. The normal table has its columns. */
export const SCHEMA: Schema = {
  version: 1,
  columns: [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
    { name: 'v', type: SqlType.BIGINT, bytes: 8, colId: 2 },
    { name: 'note', type: SqlType.BINARY, bytes: 8, colId: 3 },
  ],
  tags: [{ name: 'site', type: SqlType.INT, bytes: 4, colId: 1 }],
};

/** The rows of a group have one schema and name the same columns, and ascend by table and time. */
export interface Row {
  /** Default: `A`. */
  readonly uid?: number;
  /** In ms after the creation of the vnode. */
  readonly at: number;
  readonly v?: Cell;
  readonly note?: Cell;
}

const schemaUidOf = (uid: number): number => uid - (uid % 100);

/** The changes that create some tables and their schema. */
export function creationOf(...uids: number[]): Change[] {
  const uid = schemaUidOf(uids[0]!);
  const isStable = uid !== PLAIN;
  const schema = isStable ? SCHEMA : { ...SCHEMA, tags: [] };
  const tables = uids.map((one) => ({ uid: one, name: `t${one}`, tags: isStable ? [1] : [] }));
  return [
    { kind: 'putSchema', uid, name: `t${uid}`, isStable, schema },
    { kind: 'createTables', schemaUid: uid, tables },
  ];
}

/** It begins with all tables above, and is closed after its test. */
export class SoleVnode {
  readonly clock = new ManualClock();
  readonly disk = new MemoryFileSystem();
  readonly fs = new FaultyFileSystem(this.disk);
  /** The time of a row at 0. */
  readonly start = this.clock.now();
  vnode: Vnode;
  readonly #services: VnodeServices;

  constructor(options: Partial<DbOptions> = {}, services: Partial<VnodeServices> = {}) {
    const { fs, clock } = this;
    const replication = replicationWithoutTransport(1);
    this.#services = { fs, clock, logger: silentLogger, replication, ...services };
    fs.makeFolder('/v');
    this.vnode = Vnode.open(this.#services, '/v', metersConfig(options));
    onTestFinished(() => this.vnode.close());
    this.change(...creationOf(A, B), ...creationOf(PUMP), ...creationOf(PLAIN));
  }

  /** Without a flush, so that the WAL is replayed. */
  restart(): void {
    this.vnode.close();
    this.vnode = Vnode.open(this.#services, '/v', this.vnode.config);
  }

  /** Opens a second vnode on what a power failure would leave of this one's files. */
  afterPowerFailure(): Vnode {
    const fs = this.disk.crash({ data: 'drop', names: 'drop' });
    const vnode = Vnode.open({ ...this.#services, fs }, '/v', this.vnode.config);
    onTestFinished(() => vnode.close());
    return vnode;
  }

  configure(changed: Partial<VnodeConfig>): void {
    this.vnode.setConfig({ ...this.vnode.config, ...changed });
  }

  /** Runs `check` now, after a replay of the WAL, and on the files of a flush and a checkpoint. */
  inEveryState(check: () => void): void {
    check();
    this.restart();
    check();
    this.vnode.flush();
    this.vnode.metaStore.rewrite();
    this.restart();
    check();
  }

  /** A submit that has not been run. */
  submitOf(mark: Partial<SubmitMark> | undefined, ...groups: (readonly Row[])[]): VnodeWrite {
    const writer = new SubmitWriter();
    for (const rows of groups) this.#writeGroup(writer, rows);
    return asWrite('submit', mark === undefined ? writer.view() : markSubmit(writer.view(), mark));
  }

  /** Runs writes as one batch, and throws the first error. */
  run(...writes: VnodeWrite[]): void {
    runWrites(this.vnode, writes);
    for (const { error } of writes) if (error !== undefined) throw error;
  }

  insert(...rows: Row[]): void {
    this.run(...rows.map((row) => this.submitOf(undefined, [row])));
  }

  change(...changes: Change[]): void {
    this.run(asWrite('change', encodeChanges(changes)));
  }

  /** The `at`, `v` and `note` of each row that a scan finds. */
  rows(uid = A, scan = new VnodeScan(this.vnode)): Cell[][] {
    const table = scan.table(uid);
    if (table === undefined) return [];
    const columns = SCHEMA.columns.slice(1);
    const range = { from: -Infinity, to: Infinity, descending: false };
    const cursor = scan.open(table, { colIds: [2, 3], columns, ...range });
    const rows: Cell[][] = [];
    for (let block = cursor.next(); block !== undefined; block = cursor.next())
      for (let row = 0; row < block.rows; row++) {
        const values = columns.map((_, i) => cellAt(block.column(i), row));
        rows.push([block.ts()[row]! - this.start, ...values]);
      }
    cursor.close();
    return rows;
  }

  /** The `at` of each row that is stored, even if `keep` hides it. */
  times(uid = A): Cell[] {
    return this.rows(uid, new VnodeScan(this.vnode, 0, true)).map(([at]) => at!);
  }

  #writeGroup(writer: SubmitWriter, rows: readonly Row[]): void {
    const owners = rows.map(({ uid = A }) => uid);
    const uids = [...new Set(owners)];
    const runs = { uids, rowFrom: [...uids.map((uid) => owners.indexOf(uid)), rows.length] };
    const named = SCHEMA.columns.filter(({ name }) => name in rows[0]!);
    const times = Float64Array.from(rows, ({ at }) => this.start + at);
    writer.beginGroup(schemaUidOf(uids[0]!), 1, named.length + 1, runs, 0, uids.length);
    writer.times(SCHEMA.columns[0]!, times, Uint32Array.from(rows.keys()));
    for (const column of named) {
      const cells = rows.map((row) => row[column.name]);
      writeCells(writer, column, cells);
    }
  }
}

/** The code of the error that `action` throws, if any. */
export function errorCodeOf(action: () => unknown): number | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    return error.code;
  }
}
