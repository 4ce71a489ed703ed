import { ErrorCode, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { writeInParts } from './write-in-parts.ts';

/** Writes `count` points, of which `room` fit in memory, and notes those that are stored. */
function write(
  count: number,
  room: number,
  stored: number[],
  code: number = ErrorCode.QRY_NOT_ENOUGH_BUFFER,
): Promise<unknown> {
  return writeInParts(async (part) => {
    const read: number[] = [];
    for (let at = part.start.offset; at < count && !part.endsAt(at, at); at++)
      if (read.push(at) > room) throw new TaosError(code);
    stored.push(...read);
    return {
      rows: read.length - 1,
      refusals: [{ line: read[0]! + 1, reason: 'the first of a part' }],
    };
  });
}

test('each point is stored once, and the results of the parts are added up', async () => {
  const stored: number[] = [];
  expect(await write(10, 7, stored)).toMatchObject({
    rows: 7,
    refusals: [{ line: 1 }, { line: 5 }, { line: 9 }],
  });
  expect(stored).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

test.each([
  ['a single point that does not fit', 0, ErrorCode.QRY_NOT_ENOUGH_BUFFER],
  ['any other failure', 5, ErrorCode.MND_NO_RIGHTS],
])('%s ends the write with its own error', async (_case, room, code) => {
  const stored: number[] = [];
  await expect(write(10, room, stored, code)).rejects.toMatchObject({ code });
  expect(stored).toEqual([]);
});

test('a request of too many parts is too large, and the error says how much is stored', async () => {
  const stored: number[] = [];
  await expect(write(1000, 1, stored)).rejects.toMatchObject({
    code: ErrorCode.HTTP_REQUSET_TOO_BIG,
    detail: expect.stringContaining('up to line or series 255:'),
  });
  expect(stored).toHaveLength(255);
});
