import { encode, f64, list, maybe, string, struct, u8 } from '@tdnode/codec';
import { storedFeedOffsets, tableCursor } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ALL_TIMES } from './backlog.ts';
import { decodeProgress, encodeProgress } from './progress.ts';

/** As release 0.3.0 declared it. */
const version1 = struct({
  version: u8,
  uid: f64,
  created: f64,
  offsets: storedFeedOffsets,
  cursor: maybe(tableCursor),
  pending: list(string),
});

test('a progress of version 1 keeps its position and its pending tables, and lacks ids', () => {
  const position = { uid: 7, created: 1000, offsets: [[2, 50]], cursor: { schemaUid: 3, uid: 4 } };
  const progress = decodeProgress(
    encode(version1, { ...position, version: 1, pending: ['t'] }, 36),
  );
  const expected = {
    ...position,
    hasIds: false,
    backlog: [{ table: { name: 't' }, state: 'due', range: ALL_TIMES, since: 1000 }],
  };
  expect(progress).toMatchObject(expected);
  expect(decodeProgress(encodeProgress(progress))).toMatchObject(expected);
});
