/** A write over two vgroups of which one refuses a dropped table: the retry sends only the refused rows. */
import {
  ErrorCode,
  SqlType,
  TaosError,
  readSubmit,
  silentLogger,
  type Schema,
} from '@tdnode/common';
import type { MnodeService, TableMeta, VnodeService } from '@tdnode/rpc';
import { parsePreparedInsert } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { LineParser } from '../line-protocol/line-parser.ts';
import { PreparedInserter } from '../prepared/prepared-insert.ts';
import { PointStore } from './point-store.ts';

const schema: Schema = {
  version: 1,
  columns: [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 },
    { name: 'v', type: SqlType.DOUBLE, bytes: 8, colId: 2 },
  ],
  tags: [{ name: 'a', type: SqlType.NCHAR, bytes: 16, colId: 1 }],
};
const session = { user: 'root', db: 'd', timezone: 'UTC' };

/** Tables are created on first use, with uids from 10, alternately in vgroups 2 and 3. */
function fakeCluster() {
  const stable = { uid: 1, db: 'd', name: 'm', kind: 'stable', schemaUid: 1, schema };
  const tables = new Map<string, TableMeta>();
  const accepted: number[] = [];
  let nextUid = 10;
  const table = (name: string): TableMeta => {
    if (!tables.has(name)) {
      const uid = nextUid++;
      tables.set(name, { ...stable, kind: 'child', name, uid, vgId: 2 + (uid % 2) } as TableMeta);
    }
    return tables.get(name)!;
  };
  const mnode = {
    peekUser: () => ({ name: 'root', privilege: 'super' }),
    peekTable: () => stable,
    database: async () => ({ name: 'd', options: { precision: 'ms', keep: [9, 9, 9], days: 9 } }),
    execute: async () => ({ kind: 'affected', rows: 0 }),
    onChange: () => () => {},
    tables: async (_db: string, names: readonly string[]) => names.map(table),
    ensureChildTables: async (_db: string, _stable: unknown, wanted: readonly TableMeta[]) =>
      wanted.map(({ name }) => table(name)),
  } as unknown as MnodeService;
  const vnodes = {
    write: async (_vgId: number, _kind: string, payload: Uint8Array) => {
      const uids = readSubmit(payload.slice()).flatMap((group) => [...group.uids]);
      const known = new Set(Array.from(tables.values(), ({ uid }) => uid));
      if (!uids.every((uid) => known.has(uid))) throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID);
      accepted.push(...uids);
      return { version: 1 };
    },
  } as unknown as VnodeService;
  const dropSecondTable = (): boolean => tables.delete([...tables.keys()][1]!);
  return { mnode, vnodes, accepted, dropSecondTable };
}

test('points', async () => {
  const { mnode, vnodes, accepted, dropSecondTable } = fakeCluster();
  const clock = { now: () => 0, monotonic: () => 0 };
  const store = new PointStore({
    mnode,
    vnodes,
    clock,
    logger: silentLogger,
    createsDatabases: false,
    maxSeries: 100,
  });
  const body = Buffer.from('m,a=1 v=1 1\nm,a=2 v=2 1');
  const write = () =>
    store.write('d', (batch) => new LineParser().parse(body, 's', 0, batch), session);
  await write();
  dropSecondTable();
  expect(await write()).toEqual({ rows: 2, refusals: [] });
  expect(accepted).toEqual([10, 11, 10, 12]);
});

test('a prepared insert', async () => {
  const { mnode, vnodes, accepted, dropSecondTable } = fakeCluster();
  const inserter = new PreparedInserter(
    parsePreparedInsert('insert into ? values (?, ?)'),
    session,
    { mnode, vnodes },
  );
  const column = (type: SqlType, { buffer }: BigInt64Array | Float64Array) => ({
    type,
    rows: 1,
    nulls: new Uint8Array(1),
    data: new Uint8Array(buffer),
  });
  const columns = [
    column(SqlType.TIMESTAMP, BigInt64Array.of(1n)),
    column(SqlType.DOUBLE, Float64Array.of(1)),
  ];
  const bound = ['t1', 't2'].map((name) => ({ name, tags: [], columns }));
  await inserter.write(bound);
  dropSecondTable();
  expect(await inserter.write(bound)).toBe(2);
  expect(accepted).toEqual([10, 11, 10, 12]);
});
