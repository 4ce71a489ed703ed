import { RecordField, recordBytes } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { RecordTail, recordsOf } from './record-tail.ts';

const LENGTH = 50_000;

/** Two records, the first with `version`. */
function chunk(version: number): Uint8Array {
  const size = recordBytes(LENGTH);
  const view = new DataView(new ArrayBuffer(2 * size));
  for (const i of [0, 1]) {
    view.setUint32(i * size + RecordField.length, LENGTH, true);
    view.setFloat64(i * size + RecordField.version, version + i, true);
  }
  return new Uint8Array(view.buffer);
}

test('returns every range that it holds, and drops only whole chunks', () => {
  const tail = new RecordTail();
  for (let version = 1; version < 100; version += 2) tail.add(version, [chunk(version)]);
  expect(tail.slice(58, 100)).toBeUndefined();
  expect(tail.slice(67, 100)).toHaveLength(17);
  tail.dropUpTo(91);
  expect([tail.slice(90, 91), tail.slice(100, 101)]).toEqual([undefined, undefined]);
  for (let from = 91; from <= 100; from++)
    for (let to = from; to <= 100; to++) {
      const versions = Array.from(recordsOf(tail.slice(from, to)!), ({ version }) => version);
      expect(versions).toEqual(Array.from({ length: to - from + 1 }, (_, i) => from + i));
    }
});

test('a small record counts with the whole buffer that it keeps alive, once', () => {
  const size = recordBytes(0);
  const tail = new RecordTail();
  for (let version = 1; version < 100; version += 2) {
    const buffer = new Uint8Array(500_000);
    tail.add(version, [buffer.subarray(0, size)]);
    tail.add(version + 1, [buffer.subarray(size, 2 * size)]);
  }
  expect(tail.slice(95, 100)).toHaveLength(6);
  expect(tail.slice(92, 100)).toBeUndefined();
});
