import { SqlType, seededRandom } from '@tdnode/common';
import { tagHashOf } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { Meta } from './meta.ts';

const SUPERTABLE = 1;
const columns = [{ colId: 1, name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }];
const tags = [{ colId: 2, name: 'g', type: SqlType.INT, bytes: 4 }];

test('tables are found by their tags, oldest first, while tables come, change and go', () => {
  const random = seededRandom(3);
  const below = (count) => Math.floor(random.next() * count);
  const meta = new Meta();
  const schema = { version: 1, columns, tags };
  meta.apply({ kind: 'putSchema', uid: SUPERTABLE, name: 's', isStable: true, schema });
  const supertable = meta.schema(SUPERTABLE);
  const tagByUid = new Map();
  for (let next = 10; next < 5000; next++) {
    const value = below(20);
    const uid = [...tagByUid.keys()][below(100)];
    if (uid === undefined) {
      const tables = [{ uid: next, name: `c${next}`, tags: [value] }];
      meta.apply({ kind: 'createTables', schemaUid: SUPERTABLE, tables });
      tagByUid.set(next, value);
    } else if (below(50) === 0) {
      meta.apply({ kind: 'setTag', uid, colId: 2, value });
      tagByUid.set(uid, value);
    } else {
      meta.apply({ kind: 'dropTables', uids: [uid] });
      tagByUid.delete(uid);
    }
    if (below(3) > 0) continue;
    while (meta.series.extend(supertable, 2) === 0);
    const found = meta.series.candidates(supertable, tagHashOf(tags, [value]));
    const expected = [...tagByUid.keys()].filter((one) => tagByUid.get(one) === value);
    expect(found.map((tid) => meta.tables.uid(tid))).toEqual(expected);
  }
});
