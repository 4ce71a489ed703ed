import { crc32 } from 'node:zlib';
import { CorruptionError, SqlType } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { encodeFrame, readFrame, vectorTypes, type UndoFrame } from './undo-frame.ts';

const { TIMESTAMP, DOUBLE, INT } = SqlType;
const columns = [TIMESTAMP, INT].map((type, at) => ({ colId: at + 1, type }));
const origin = { version: 7, schemaUid: 100, columns };
const bytes = Uint8Array.of(1, 2, 3);
const OFFSET = 5;

function read(stored: Uint8Array) {
  const handle = new MemoryFileSystem().open('/file', 'create');
  try {
    handle.write(stored, OFFSET);
    return readFrame({ handle, path: '/file' }, OFFSET);
  } finally {
    handle.close();
  }
}

describe.each<UndoFrame>([
  { kind: 'rows', ...origin, tables: [{ uid: 101, rows: 2 }], hasNewValues: true, vectors: bytes },
  { kind: 'links', ...origin, manifest: bytes, ranges: [{ uid: 101, tid: 1, from: -5, to: 9 }] },
  {
    kind: 'runs',
    ...origin,
    tables: Array.from({ length: 500 }, () => ({ uid: 101, rows: 2 })),
    hasNewValues: false,
    vectors: bytes,
  },
])('a frame of $kind', (frame) => {
  const stored = encodeFrame(frame);

  test('is read back', () => {
    expect(read(stored)).toEqual({ frame, end: OFFSET + stored.length, crc: crc32(stored) });
  });

  test('is corrupt if any byte is changed', () => {
    for (const [at, byte] of stored.entries())
      expect(() => read(stored.with(at, byte ^ 1)), `byte ${at}`).toThrow(CorruptionError);
  });

  test('is corrupt if it is cut anywhere, or zeroed', () => {
    for (const length of stored.keys())
      expect(() => read(stored.subarray(0, length))).toThrow('wrong length');
    expect(() => read(new Uint8Array(stored.length))).toThrow('wrong length');
  });
});

test('times are stored as doubles, and new values have no time', () => {
  expect(vectorTypes(columns, false)).toEqual([DOUBLE, INT]);
  expect(vectorTypes(columns, true)).toEqual([DOUBLE, INT, INT]);
});
