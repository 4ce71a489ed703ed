import { expect, test } from 'vitest';
import { emptyDb } from '../sdb/db-state.ts';
import { listTables } from './list-tables.ts';

test.each([1, 3, 10, 100])(
  'pages of %d list each table once while earlier ones are dropped',
  async (limit) => {
    const db = emptyDb('d', 0, {});
    for (const uid of [3, 1, 2, 4])
      db.schemaByUid.set(uid, { uid, name: `s${uid}`, isStable: true, tables: uid === 4 ? 0 : 10 });
    const expected = [];
    for (let i = 0; i < 30; i++) {
      const uid = 10 + ((i * 7) % 30);
      db.tables.add(Buffer.from(`t${uid}`), {
        uid,
        vgId: 2,
        schemaUid: [3, 1, 2][i % 3],
        created: 0,
      });
      expected.push(`s${[3, 1, 2][i % 3]}.t${uid}`);
    }
    let after = { schemaUid: 0, uid: 0 };
    expect(await listTables(db, 's2', after, 4)).toMatchObject({
      schemas: [{ name: 's2' }],
      remaining: 6,
    });
    const listed = [];
    while (listed.length < 30) {
      const { schemas, remaining } = await listTables(db, undefined, after, limit);
      for (const { name, tables } of schemas)
        listed.push(...tables.map((one) => `${name}.${one.name}`));
      expect(remaining).toBe(30 - listed.length);
      after = { schemaUid: schemas.at(-1).uid, uid: schemas.at(-1).tables.at(-1).uid };
      db.tables.remove(db.tables.findText(`t${after.uid}`));
      db.schemaByUid.get(after.schemaUid).tables--;
    }
    expect(listed).toEqual(expected.sort());
  },
);
