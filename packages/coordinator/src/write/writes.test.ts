/** Writes of points and typed rows against an mnode and vnodes in memory: waiting for tables, stale catalogs and partial failures. */
import {
  Account,
  ErrorCode,
  ResourcePool,
  SqlType,
  TaosError,
  f64Vector,
  readSubmit,
  trailerOf,
  silentLogger,
  timeZone,
  systemClock,
} from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Coordinator } from '../coordinator.ts';
import { WriteMemory } from './rows/write-memory.ts';

const DAY = 86_400;
const root = { user: 'root' };
const schema = {
  version: 1,
  columns: [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
    { name: 'v', type: SqlType.DOUBLE, bytes: 8, colId: 2 },
  ],
  tags: [{ name: 'a', type: SqlType.NCHAR, bytes: 16, colId: 1 }],
};

/** Child tables get uids from 10, alternately in vgroups 2 and 3. The clock is fixed at 1970. */
function cluster() {
  const supertable = { uid: 1, db: 'd', name: 'm', kind: 'stable', schemaUid: 1, schema };
  const tables = new Map();
  const listeners = [];
  const state = {
    hasDatabase: true,
    gate: Promise.resolve(),
    waiting: 0,
    oldestMs: -Infinity,
    stored: [],
    nextUid: 10,
    /** So many of the next writes find that their tables have just been dropped. */
    drops: 0,
  };
  const create = (name) => {
    if (!tables.has(name))
      tables.set(name, {
        ...supertable,
        kind: 'child',
        name,
        uid: state.nextUid,
        vgId: 2 + (state.nextUid++ % 2),
      });
    return tables.get(name);
  };
  const options = { precision: 'ms', keep: [9, 9, 9], days: 9, update: 2 };
  const mnode = {
    peekUser: () => ({ name: 'root', privilege: 'super' }),
    database: async () => (state.hasDatabase ? { name: 'd', options } : undefined),
    tables: async (_db, names) =>
      names.map((name) => (name === 'm' ? supertable : tables.get(name))),
    execute: async (sql) => {
      state.hasDatabase ||= sql.startsWith('create database');
      return { kind: 'affected', rows: 0 };
    },
    ensureSeries: async ({ groups }) => {
      const metas = await mnode.ensureChildTables('d', supertable, groups[0].series);
      return metas.map(({ uid, vgId }) => ({ kind: 'table', uid, vgId }));
    },
    onChange: (listener) => listeners.push(listener),
    ensureChildTables: async (_db, _supertable, wanted) => {
      if (!state.hasDatabase) throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED);
      state.waiting++;
      await state.gate;
      return wanted.map(({ name }) => create(name));
    },
  };
  const vnodes = {
    write: async (vgId, _kind, payload) => {
      const [{ buffer, columns, uids, rows, rowFrom, tsMin }] = readSubmit(
        payload.slice(0, trailerOf(payload)?.payloadBytes),
      );
      if (state.drops-- > 0) tables.clear();
      const known = new Set(Array.from(tables.values(), ({ uid }) => uid));
      if (!uids.every((uid) => known.has(uid))) throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID);
      if (vgId === 3 && tsMin < state.oldestMs)
        throw new TaosError(ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE);
      const values = new Float64Array(buffer, columns[1].byteOffset, rows);
      uids.forEach((uid, i) =>
        values
          .subarray(rowFrom[i], rowFrom[i + 1])
          .forEach((value) => state.stored.push([uid, value])),
      );
      return { version: 1 };
    },
  };
  const clock = { ...systemClock, now: () => 0, monotonic: () => 0 };
  const points = { createsDatabases: true, maxSeries: 100, logger: silentLogger };
  const coordinator = new Coordinator({
    featureLevel: () => BUILD_LEVEL,
    mnode,
    vnodes,
    clock,
    zone: () => timeZone('UTC'),
    dialect: () => 2,
    points,
  });
  /** Writes `[tag, value, seconds]`, and counts how often they are read. */
  const writePoints = (...list) => {
    const request = { readings: 0 };
    const read = (batch) => {
      request.readings++;
      list.forEach(([tag, value, seconds = 1], i) => {
        const series = batch.seriesOf(Buffer.from(tag), 0, tag.length, () => ({
          measurement: 'm',
          tags: [['a', tag]],
        }));
        const rows = batch.rowsOf(series);
        const row = rows.add(series, i + 1);
        rows.seconds[row] = seconds;
        rows.nanoseconds[row] = 0;
        rows.named('v', 'float').setNumber(row, value);
      });
    };
    return Object.assign(request, { done: coordinator.writePoints('d', read, root) });
  };
  const rowSet = (list) => ({
    db: 'd',
    supertable: 'm',
    columns: [
      { name: 'v', type: SqlType.INT },
      { name: 'ts', type: SqlType.TIMESTAMP },
    ],
    tables: list.map(([name]) => ({ name, rows: 1, tags: [Buffer.from(name)] })),
    batch: {
      rows: list.length,
      columns: [
        f64Vector(Float64Array.from(list, ([, value]) => value)),
        f64Vector(Float64Array.from(list, ([, , seconds = 1]) => seconds * 1000)),
      ],
    },
  });
  const writeRows = (...list) => ({
    done: coordinator.writeRows({ sets: [rowSet(list)], isPartial: true }, root),
  });
  /** Blocks the creation of tables until `count` requests wait for it. */
  const holdTables = (count, meanwhile = () => {}) => {
    state.waiting = 0;
    state.gate = (async () => {
      while (state.waiting < count) await new Promise((resolve) => setImmediate(resolve));
      meanwhile();
    })();
  };
  const announce = (table) => listeners.forEach((listener) => listener({ db: 'd', table }));
  return { coordinator, state, tables, rowSet, writePoints, writeRows, holdTables, announce };
}

test('points that wait for their tables are kept, whatever is read meanwhile', async () => {
  const { state, writePoints, holdTables } = cluster();
  await writePoints(['1', 1]).done;
  holdTables(3);
  const requests = [
    writePoints(['2', 2]),
    writePoints(['3', 3], ['1', 4]),
    writePoints(['2', 5, 2]),
  ];
  expect((await Promise.all(requests.map(({ done }) => done))).map(({ rows }) => rows)).toEqual([
    1, 2, 1,
  ]);
  expect(requests.map(({ readings }) => readings)).toEqual([1, 1, 1]);
  expect(state.stored.toSorted(([, a], [, b]) => a - b)).toEqual([
    [10, 1],
    [11, 2],
    [12, 3],
    [10, 4],
    [11, 5],
  ]);
});

test('points are read again if their supertable changes while they wait', async () => {
  const { state, writePoints, holdTables, announce } = cluster();
  await writePoints(['1', 1]).done;
  holdTables(1, () => announce('m'));
  const request = writePoints(['2', 2]);
  await request.done;
  expect(request.readings).toBeGreaterThan(1);
  expect(state.stored).toEqual([
    [10, 1],
    [11, 2],
  ]);
});

test('a database that another dnode has just dropped is created again for the next points', async () => {
  const { state, tables, writePoints } = cluster();
  await writePoints(['1', 1]).done;
  state.hasDatabase = false;
  tables.clear();
  expect(await writePoints(['2', 2]).done).toEqual({ rows: 1, refusals: [] });
  expect(state.stored).toEqual([
    [10, 1],
    [11, 2],
  ]);
});

test.each(['writePoints', 'writeRows'])(
  '%s: after a table was dropped, only its rows are sent again',
  async (way) => {
    const world = cluster();
    await world[way](['1', 1], ['2', 2]).done;
    world.tables.delete([...world.tables.keys()][1]);
    expect(await world[way](['1', 3], ['2', 4]).done).toMatchObject({ rows: 2 });
    expect(world.state.stored).toEqual([
      [10, 1],
      [11, 2],
      [10, 3],
      [12, 4],
    ]);
  },
);

test.each(['writePoints', 'writeRows'])(
  '%s: a write outlasts the steps of a drop, but not an endless one',
  async (way) => {
    const world = cluster();
    world.state.drops = 10;
    expect(await world[way](['1', 1]).done).toMatchObject({ rows: 1 });
    expect(world.state.stored).toEqual([[20, 1]]);
    world.state.drops = Infinity;
    await expect(world[way](['1', 2]).done).rejects.toMatchObject({
      code: ErrorCode.TDB_INVALID_TABLE_ID,
    });
  },
);

test.each(['writePoints', 'writeRows'])(
  '%s: a row that expires in flight does not fail the others',
  async (way) => {
    const world = cluster();
    const edge = -9 * DAY + 1;
    world.state.oldestMs = (edge + 1) * 1000;
    expect(await world[way](['1', 1, edge], ['2', 2, edge], ['2', 3]).done).toMatchObject({
      rows: 2,
    });
    expect(world.state.stored).toEqual([
      [10, 1],
      [11, 3],
    ]);
  },
);

test.each([
  ['more rows than its batch', (set) => ({ ...set, tables: [{ ...set.tables[0], rows: 2 }] })],
  [
    'a short vector',
    (set) => ({
      ...set,
      batch: { rows: 1, columns: [set.batch.columns[0], f64Vector(new Float64Array(0))] },
    }),
  ],
  [
    'numbers for a string',
    (set) => ({ ...set, columns: [{ name: 'v', type: SqlType.BINARY }, set.columns[1]] }),
  ],
  ['an unknown type', (set) => ({ ...set, columns: [{ name: 'v', type: 99 }, set.columns[1]] })],
])('a row set with %s is refused', async (_name, change) => {
  const { coordinator, rowSet, state } = cluster();
  const writing = coordinator.writeRows(
    { sets: [change(rowSet([['1', 1]]))], isPartial: true },
    root,
  );
  await expect(writing).rejects.toMatchObject({
    detail: expect.stringContaining('malformed row set'),
  });
  expect(state.stored).toEqual([]);
});

test('a large write takes memory from the pool, and is refused before it takes too much', () => {
  const MIB = 1024 * 1024;
  const pool = ResourcePool.of({ queries: 0, buffers: 160 * MIB, disk: 0 });
  const [first, second] = [new WriteMemory(), new WriteMemory()];
  for (const memory of [first, second]) memory.account = new Account(pool);
  first.take(124 * MIB);
  expect(pool.takenBytes('buffers')).toBe(124 * MIB);
  second.take(64 * MIB);
  expect(() => second.take(1 * MIB)).toThrow(
    expect.objectContaining({ code: ErrorCode.QRY_NOT_ENOUGH_BUFFER }),
  );
  expect(() => first.take(133 * MIB)).toThrow(
    expect.objectContaining({ code: ErrorCode.HTTP_REQUSET_TOO_BIG }),
  );
  first.release();
  second.release();
  expect(pool.takenBytes('buffers')).toBe(0);
});
