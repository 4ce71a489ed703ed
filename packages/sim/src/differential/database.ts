import {
  encodeSubmit,
  seededRandom,
  silentLogger,
  storedNanoseconds,
  timeArithmetic,
  timeZone,
  vectorValue,
  type DbOptions,
  type Random,
  type VgId,
} from '@tdnode/common';
import { encodeChanges, rightsChecked } from '@tdnode/contracts';
import {
  planSelect,
  runFragment,
  runPlan,
  type PlanEnvironment,
  type PlanTable,
  type PlanTarget,
} from '@tdnode/query';
import { parseStatement } from '@tdnode/sql';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import {
  Vnode,
  VnodeScan,
  runWrites,
  replicationWithoutTransport,
  type VnodeWrite,
} from '@tdnode/vnode';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { NAMES, packRows, schema } from './columns.ts';
import {
  BEGIN_MS,
  below,
  oneOf,
  type Deletion,
  type Row,
  type Sample,
  type Table,
} from './sample.ts';

/** A value in a query result. */
export type Value = null | number | bigint | string;

const SUPERTABLE = 1000;
function optionsOf({ precision }: Sample, update: number): DbOptions {
  return {
    replica: 1,
    quorum: 1,
    days: 10,
    keep: [3650, 3650, 3650],
    cache: 16,
    blocks: 6,
    minRows: 10,
    maxRows: 200,
    comp: 2,
    walLevel: 1,
    fsync: 3000,
    cacheLast: 0,
    update,
    precision,
  };
}

/**
 * A sample loaded into real vnodes on in-memory disks, and queried as a coordinator would. Rows are
 * written out of order in several submits, some twice, and some are deleted again. They end up in
 * memory, in files, or both.
 */
export class Database {
  readonly #sample: Sample;
  readonly #vnodes = new Map<number, Vnode>();
  readonly #environment: PlanEnvironment;

  constructor(sample: Sample, seed: number) {
    this.#sample = sample;
    const random = seededRandom(seed);
    for (const vgId of [2, 3]) this.#vnodes.set(vgId, openVnode(sample, vgId, random));
    this.#environment = this.#environmentOf();
  }

  close(): void {
    for (const vnode of this.#vnodes.values()) vnode.close();
  }

  /** Runs a SELECT and returns its rows. */
  async query(sql: string): Promise<Value[][]> {
    const statement = parseStatement(sql, { dialect: 2 });
    if (statement.kind !== 'select') throw new Error('a select is wanted');
    const plan = planSelect(statement, this.#environment);
    const vnodes = this.#vnodes;
    const host = {
      open: (target: PlanTarget) =>
        batches(new VnodeScan(vnodes.get(target.vgId)!), structuredClone(target.fragment)),
      pause: () => Promise.resolve(),
      isDue: () => false,
    };
    const rows: Value[][] = [];
    for await (const batch of runPlan(plan, host)) {
      for (let row = 0; row < batch.rows; row++) {
        rows.push(batch.columns.map((vector) => plain(vectorValue(vector, row))));
      }
    }
    return rows;
  }

  #environmentOf(): PlanEnvironment {
    const { precision, zone, tables } = this.#sample;
    const known = new Map<string, PlanTable>([
      ['st', { uid: SUPERTABLE, db: 'd', name: 'st', kind: 'stable', vgId: 0, schema }],
    ]);
    for (const { name, uid, vgId } of tables)
      known.set(name, { uid, db: 'd', name, kind: 'child', vgId, schema });
    return {
      table(_db, name) {
        const table = known.get(name);
        return table && rightsChecked(table, 'no user');
      },
      vgroups: () => [...this.#vnodes.keys()],
      db: 'd',
      user: 'root',
      version: '2.1.2.0',
      precision,
      timeZone: timeZone(zone),
      now: timeArithmetic(precision).fromMs(BEGIN_MS),
      keepColumnName: false,
      dialect: 2,
      memoryBudgetBytes: 64 << 20,
    };
  }
}

async function* batches(
  scan: VnodeScan,
  fragment: Parameters<typeof runFragment>[0],
): AsyncGenerator<Uint8Array> {
  for (const bytes of runFragment(fragment, scan)) {
    if (bytes === undefined) await Promise.resolve();
    else yield bytes;
  }
}

function plain(value: ReturnType<typeof vectorValue>): Value {
  return value instanceof Uint8Array ? new TextDecoder().decode(value) : value;
}

function openVnode(sample: Sample, vgId: number, random: Random): Vnode {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  const clock = new ManualClock(BEGIN_MS + 70 * 86_400_000);
  const services = { fs, clock, logger: silentLogger, replication: replicationWithoutTransport(1) };
  const options = optionsOf(sample, below(random, 3));
  const config = { vgId: vgId as VgId, db: 'd', options, replicas: [] };
  const vnode = Vnode.open(services, '/v', config);
  const tables = sample.tables.filter((table) => table.vgId === vgId);
  write(vnode, 'change', createTables(tables));
  const place = oneOf(random, ['memory', 'files', 'both', 'joined files'] as const);
  for (const rows of portions(sample, tables, options.update, random)) {
    if (rows.length > 0) write(vnode, 'submit', submit(sample, tables, rows));
    if (place === 'joined files' || (place === 'both' && below(random, 2) === 0)) vnode.flush();
  }
  if (place === 'files') vnode.flush();
  for (const one of sample.deletes) if (tables.includes(one.table)) remove(vnode, sample, one);
  if (place === 'files' && below(random, 2) === 0) vnode.flush();
  if (place === 'joined files') while (vnode.runSlice(Infinity) === 'more');
  return vnode;
}

/** A row as it is written. Another write may fill in its NULLs. */
type Written = Omit<Row, 'k'> & { readonly k: number | null };

/**
 * Splits the tables' rows into up to four ascending batches. Some rows take two writes, which
 * `update` merges.
 */
function portions(
  sample: Sample,
  tables: readonly Table[],
  update: number,
  random: Random,
): Written[][] {
  const count = 1 + below(random, 4);
  const parts: Written[][] = Array.from({ length: count }, () => []);
  for (const row of [...sample.rows, ...sample.deleted].sort((a, b) => (a.ts < b.ts ? -1 : 1))) {
    if (!tables.includes(row.table)) continue;
    const first = below(random, count);
    parts[first]!.push(row);
    const again = below(random, count);
    if (again === first || below(random, 3) > 0) continue;
    parts[first]!.pop();
    const [older, newer] = writesOf(row, update, random);
    parts[Math.min(first, again)]!.push(older);
    parts[Math.max(first, again)]!.push(newer);
  }
  return parts;
}

/**
 * Two writes that merge into this row. With `update` 0 the first wins, with 1 the last, and with 2
 * each column's last non-NULL value.
 */
function writesOf(row: Row, update: number, random: Random): readonly [Written, Written] {
  const other: Written = {
    ...row,
    i: 7,
    d: null,
    b: 7n,
    s: 'other',
    k: 7,
    u: 7n,
    n: 'é',
    w: row.ts,
  };
  if (update === 0) return [row, other];
  if (update === 1) return [other, row];
  const older: Record<string, unknown> = { ...row };
  const newer: Record<string, unknown> = { ...row };
  for (const name of NAMES) {
    if (row[name] === null) continue;
    if (below(random, 2) === 0) newer[name] = null;
    else older[name] = other[name];
  }
  return [older as unknown as Written, newer as unknown as Written];
}

function remove(vnode: Vnode, { precision }: Sample, { table, from, to }: Deletion): void {
  const stored = (ticks: bigint): number =>
    precision === 'ns' ? storedNanoseconds(ticks) : Number(ticks);
  const change = { uid: table.uid, isStable: false, from: stored(from), to: stored(to) };
  write(vnode, 'change', encodeChanges([{ kind: 'deleteRows', ...change }]));
}

function createTables(tables: readonly Table[]): Uint8Array {
  const text = (value: string | null): Uint8Array | null =>
    value === null ? null : new TextEncoder().encode(value);
  return encodeChanges([
    { kind: 'putSchema', uid: SUPERTABLE, name: 'st', isStable: true, schema },
    {
      kind: 'createTables',
      schemaUid: SUPERTABLE,
      tables: tables.map(({ uid, name, g, p }) => ({ uid, name, tags: [g, text(p)] })),
    },
  ]);
}

function write(vnode: Vnode, kind: 'submit' | 'change', payload: Uint8Array): void {
  const bytes = new Uint8Array(recordBytes(payload.length));
  bytes.set(payload, RECORD_HEADER_BYTES);
  const state = { version: 0, error: undefined, isWaiting: false, isPosted: false };
  const place = { at: 0, length: payload.length, batchId: 0, index: 0 };
  const one: VnodeWrite = { kind, bytes, ...place, ...state };
  runWrites(vnode, [one]);
  if (one.error !== undefined) throw one.error;
}

function submit(sample: Sample, tables: readonly Table[], rows: readonly Written[]): Uint8Array {
  const parts = tables
    .map((table) => rows.filter((row) => row.table === table))
    .filter((part) => part.length > 0);
  const all = parts.flat();
  const source = {
    schemaUid: SUPERTABLE,
    schemaVersion: 1,
    rows: all.length,
    segments: parts.length,
    uids: parts.map((part) => part[0]!.table.uid),
    rowCounts: parts.map((part) => part.length),
    columns: packRows(all, sample.precision),
  };
  return encodeSubmit(source);
}
