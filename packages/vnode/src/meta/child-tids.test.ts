import { SqlType } from '@tdnode/common';
import type { TagTest } from '@tdnode/query';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { childTids } from './child-tids.ts';
import { Meta } from './meta.ts';

const SUPERTABLE = 1;
const columns = [{ colId: 1, name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }];
const tags = [2, 3].map((colId) => ({ colId, name: `t${colId}`, type: SqlType.INT, bytes: 4 }));

const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('create'), count: fc.nat(20) }) },
  fc.record({ kind: fc.constant('drop'), at: fc.nat(200) }),
  fc.record({ kind: fc.constant('alter'), at: fc.nat(200), value: fc.nat(3) }),
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('ask'), values: fc.tuple(fc.nat(3), fc.nat(3)) }),
  },
);

function tidsOf(meta: Meta, tests: readonly TagTest[]): number[] {
  return [...childTids(meta, { supertableUid: SUPERTABLE, tests })].flatMap((tids) =>
    Array.from(tids),
  );
}

test('lookups stay correct under random creates, drops and tag changes', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 60 }), (steps) => {
      const meta = new Meta();
      const schema = { version: 1, columns, tags };
      meta.apply({ kind: 'putSchema', uid: SUPERTABLE, name: 's', isStable: true, schema });
      /** Values of the two tags by uid. */
      const tables = new Map<number, [number, number]>();
      let next = 10;
      const pick = (at: number): number => [...tables.keys()][at % tables.size]!;
      for (const one of steps) {
        if ('count' in one) {
          const made = Array.from({ length: one.count }, () => {
            tables.set(next, [next % 4, next % 3]);
            return { uid: next, name: `c${next}`, tags: tables.get(next++)! };
          });
          meta.apply({ kind: 'createTables', schemaUid: SUPERTABLE, tables: made });
        } else if ('values' in one) {
          const tests = one.values.map((equal, i): TagTest => {
            const passes: TagTest['passes'] = (value) => value === equal;
            return { colId: i + 2, passes, ...(equal > 0 && { equal: [equal] }) };
          });
          const lookUp = (): number[] => tidsOf(meta, tests).map((tid) => meta.tables.uid(tid));
          const right = [...tables].filter(([, values]) =>
            values.every((v, i) => v === one.values[i]),
          );
          const uids = right.map(([uid]) => uid);
          expect(lookUp()).toEqual(expect.arrayContaining(uids));
          // From the second lookup on, the index covers all tables, unless testing each table is
          // cheaper.
          const again = lookUp();
          expect(again).toEqual(expect.arrayContaining(uids));
          if (one.values.every((value) => value > 0)) expect(again).toEqual(uids);
        } else if (tables.size > 0 && 'value' in one) {
          const uid = pick(one.at);
          tables.get(uid)![0] = one.value;
          meta.apply({ kind: 'setTag', uid, colId: 2, value: one.value });
        } else if (tables.size > 0) {
          const uid = pick(one.at);
          tables.delete(uid);
          meta.apply({ kind: 'dropTables', uids: [uid] });
        }
      }
    }),
  );
});

test('an equality lookup visits only the matching tables', () => {
  const meta = new Meta();
  const schema = { version: 1, columns, tags };
  meta.apply({ kind: 'putSchema', uid: SUPERTABLE, name: 's', isStable: true, schema });
  const tables = Array.from({ length: 3000 }, (_, i) => ({
    uid: 10 + i,
    name: `c${i}`,
    tags: [i, i % 3],
  }));
  meta.apply({ kind: 'createTables', schemaUid: SUPERTABLE, tables });
  const both = [1234, 1].map((value, i): TagTest => ({
    colId: i + 2,
    passes: () => true,
    equal: [value],
  }));
  const lookUp = (): number[] => tidsOf(meta, both);
  // While the indexes are built, each step also yields its last table.
  expect(lookUp()).toEqual([1235, 2048, 3000]);

  // The first tag finds the tables, and the second is tested for each.
  const index = meta.tagIndex(meta.schema(SUPERTABLE)!, 3);
  const testOf = index.test.bind(index);
  let visits = 0;
  index.test = (test) => {
    const passes = testOf(test);
    return (position) => {
      visits++;
      return passes(position);
    };
  };
  expect(lookUp()).toEqual([1235]);
  expect(visits).toBe(1);
});
