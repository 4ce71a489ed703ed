/**
 * A range filter on a memtable block agrees with its decoded columns, whatever runs the block
 * consists of.
 */
import { SqlType } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DAY, StoreModel, column, testOptions } from '../../test/store-model.ts';

const BASE = 18_000 * DAY;
const types = [
  SqlType.BOOL,
  SqlType.TINYINT,
  SqlType.UTINYINT,
  SqlType.SMALLINT,
  SqlType.USMALLINT,
  SqlType.INT,
  SqlType.UINT,
  SqlType.BIGINT,
  SqlType.FLOAT,
  SqlType.DOUBLE,
];
const columns = types.map((type, i) => column(i + 2, type));
const options = { ...testOptions, maxRows: 4096 };

const value = fc.option(fc.integer({ min: 0, max: 1 }), { freq: 6 });
const writes = fc.array(fc.array(value, { minLength: 1, maxLength: 90 }), {
  minLength: 1,
  maxLength: 5,
});
const end = fc.constantFrom(-Infinity, -1, 0, 0.5, 1, 2, 255, Infinity);

test('sets the bits of exactly the rows in the range', async () => {
  await fc.assert(
    fc.property(writes, end, end, fc.nat(40), (many, low, high, skipped) => {
      const disk = new MemoryFileSystem();
      disk.makeFolder('/v');
      const schema = [column(1, SqlType.TIMESTAMP), ...columns];
      const model = new StoreModel(disk, new ManualClock(BASE), options, schema);
      let ts = BASE;
      for (const values of many) {
        const rows = values.map((one) => ({ ts: ts++, values: types.map(() => one) }));
        model.write({ columns, segments: [{ tid: 1, rows }] });
      }
      const cursor = model.store.cursor(1, model.spec(columns, BASE + skipped, Infinity, false));
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const bits = new Int32Array(128).fill(-1);
        for (const i of types.keys()) {
          expect(block.test!(i, { low, high }, bits)).toBe(true);
          const vector = block.column(i);
          if (vector.kind !== 'f64') throw new Error('small numbers are doubles');
          const found = Array.from(
            { length: block.rows },
            (_, row) => (bits[row >> 5]! >>> (row & 31)) & 1,
          );
          const wanted = Array.from(vector.data.subarray(0, block.rows), (x) =>
            x >= low && x <= high ? 1 : 0,
          );
          expect(found).toEqual(wanted);
          // Bits after the last row are clear.
          const rest = block.rows & 31;
          if (rest > 0) expect(bits[block.rows >> 5]! >>> rest).toBe(0);
        }
      }
      cursor.close();
    }),
  );
});
