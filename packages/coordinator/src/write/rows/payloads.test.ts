/** The payloads contain every row once, in the right vgroup and table, in time order. */
import { SqlType, isStringType, readSubmit, typeWidth, type SubmitGroup } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MeasurementRows } from './measurement-rows.ts';
import { Payloads } from './payloads.ts';
import { WriteMemory } from './write-memory.ts';

const types = [SqlType.DOUBLE, SqlType.BIGINT, SqlType.INT, SqlType.BOOL, SqlType.NCHAR] as const;
const column = (name: string, type: SqlType, colId: number) => ({ name, type, bytes: 16, colId });
const columns = types.map((type, i) => column(`c${i}`, type, i + 2));
const stored = {
  schemaUid: 77,
  schema: { version: 3, columns: [column('ts', SqlType.TIMESTAMP, 1), ...columns], tags: [] },
  fields: new Map(columns.map((one) => [one.name, one])),
};

/** Series 0 and 1 are one table, named by two keys. */
const uids = Float64Array.from({ length: 40 }, (_, i) => (i < 2 ? 100 : 100 + i * 2 ** 40));
const vgIds = Int32Array.from({ length: 40 }, (_, i) => (i < 2 ? 2 : 2 + (i % 3)));

type Value = number | bigint | string | undefined;
interface Row {
  readonly series: number;
  readonly time: number;
  readonly values: readonly Value[];
  readonly isDropped: boolean;
}

const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined });
const row: fc.Arbitrary<Row> = fc.record({
  series: fc.oneof(fc.nat(3), fc.nat(39)),
  time: fc.nat(12),
  values: fc.tuple(
    maybe(fc.double({ noNaN: true, noDefaultInfinity: true })),
    maybe(fc.oneof(fc.integer(), fc.constant(2n ** 62n + 1n))),
    maybe(fc.integer({ min: -9, max: 9 })),
    maybe(fc.constantFrom(0, 1)),
    maybe(fc.string({ unit: 'grapheme', maxLength: 5 })),
  ),
  isDropped: fc.nat(9).map((n) => n === 0),
});

function read(rows: readonly Row[], into: MeasurementRows): void {
  into.begin(stored);
  for (const { series, time, values, isDropped } of rows) {
    const at = into.add(series, 1);
    if (isDropped) into.refuse(at, 'dropped');
    into.seconds[at] = time;
    into.nanoseconds[at] = 999_999;
    values.forEach((value, i) => {
      if (value === undefined) return;
      const field = into.named(`c${i}`, 'float');
      if (typeof value === 'bigint') field.setExact(at, value);
      else if (typeof value === 'number') field.setNumber(at, value);
      else field.setText(at, Buffer.from(value), 0, Buffer.byteLength(value));
    });
  }
  into.complete();
}

/** The expected payload rows, as `vgId uid time values`. Duplicates follow the `update` option. */
function wanted(rows: readonly Row[], update: number): string[] {
  const merged = new Map<string, Value[]>();
  for (const { series, time, values, isDropped } of rows) {
    if (isDropped) continue;
    const key = `${vgIds[series]} ${uids[series]} ${String(time).padStart(2)}`;
    if (update === 0 && merged.has(key)) continue;
    const before = (update === 2 && merged.get(key)) || [];
    merged.set(
      key,
      values.map((value, i) => value ?? before[i]),
    );
  }
  return Array.from(merged, ([key, values]) => `${key} ${values.map(textOf).join()}`).sort();
}

const textOf = (value: Value): string =>
  value === undefined ? 'null' : JSON.stringify(String(value));

function valueAt(group: SubmitGroup, type: SqlType, place: number, at: number): Value {
  const found = group.columns.find(({ colId }) => colId === place + 2);
  if (found === undefined) return undefined;
  const { byteOffset, byteLength, form } = found;
  const view = new DataView(group.buffer, byteOffset, byteLength);
  if (isStringType(type)) {
    const nullsAt = (group.rows + 1) * 4;
    if ((view.getUint8(nullsAt + (at >> 3)) >> (at & 7)) & 1) return undefined;
    const textAt = byteOffset + nullsAt + ((group.rows + 7) >> 3);
    const [from, to] = [view.getUint32(at * 4, true), view.getUint32(at * 4 + 4, true)];
    return Buffer.from(group.buffer, textAt + from, to - from).toString();
  }
  if (typeWidth(type) === 8 && type !== SqlType.DOUBLE && form === 0) {
    const value = view.getBigInt64(at * 8, true);
    return value === -(2n ** 63n) ? undefined : value;
  }
  if (typeWidth(type) === 8) {
    const value = view.getFloat64(at * 8, true);
    return Number.isNaN(value) ? undefined : value;
  }
  const value = type === SqlType.INT ? view.getInt32(at * 4, true) : view.getUint8(at);
  return value === (type === SqlType.INT ? -(2 ** 31) : 2) ? undefined : value;
}

/**
 * Decodes a payload in the format of `wanted`. Each table must appear once, with ascending
 * timestamps.
 */
function rowsOf(vgId: number, payload: Uint8Array): string[] {
  return readSubmit(payload).flatMap((group) => {
    expect([group.schemaUid, group.schemaVersion]).toEqual([77, 3]);
    expect(new Set(group.uids).size).toBe(group.segments);
    expect([group.tsMin, group.tsMax]).toEqual([Math.min(...group.ts), Math.max(...group.ts)]);
    return Array.from(group.uids, (uid, segment) => {
      const [from, to] = [group.rowFrom[segment]!, group.rowFrom[segment + 1]!];
      return Array.from(group.ts.subarray(from, to), (ts, i) => {
        if (i > 0) expect(ts).toBeGreaterThan(group.ts[from + i - 1]!);
        const values = types.map((type, place) => valueAt(group, type, place, from + i));
        return `${vgId} ${uid} ${String(ts / 1000).padStart(2)} ${values.map(textOf).join()}`;
      });
    }).flat();
  });
}

test('encodes arbitrary rows in any order, reusing memory across requests', async () => {
  const rows = new MeasurementRows('m', new WriteMemory());
  const payloads = new Payloads();
  await fc.assert(
    fc.property(
      fc.array(row, { maxLength: 90 }),
      fc.boolean(),
      fc.nat(2),
      (list, isSorted, update) => {
        const sent = isSorted ? list.toSorted((a, b) => a.time - b.time) : list;
        read(sent, rows);
        payloads.begin();
        payloads.add(rows, { uids, vgIds }, { precision: 'ms', update });
        const got = payloads.take().flatMap(({ vgId, payload }) => rowsOf(vgId, payload));
        expect(got.sort()).toEqual(wanted(sent, update));
      },
    ),
    { numRuns: 1500, seed: 1 },
  );
});
