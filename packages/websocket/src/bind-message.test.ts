import { SqlType, TaosError, type Batch } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readBindMessage } from './bind-message.ts';
import { rawBlockOf } from './raw-block.ts';
import { readRawBlock } from './raw-block-reader.ts';

/** One table `t` with an INT column (5, NULL) and a string column (`ab`, NULL). */
const message = Buffer.from(
  `ffffffff
   00000000 01000000 00000000 02000000 1c000000 00000000 20000000
   0200 7400
   35000000
   1b000000 04000000 02000000 0001 00 08000000 0500000000000000
   1d000000 08000000 02000000 0001 01 0200000000000000 02000000 6162`.replaceAll(/\s/gu, ''),
  'hex',
);
message.writeUInt32LE(message.length - 4, 4);

test('decodes a message that binds values to one table', () => {
  const [table, ...others] = readBindMessage(message);
  expect(others).toEqual([]);
  expect(table).toMatchObject({ name: 't', tags: [] });
  const [numbers, texts] = table!.columns;
  expect([numbers!.type, numbers!.rows, [...numbers!.nulls]]).toEqual([SqlType.INT, 2, [0, 1]]);
  expect(Buffer.from(numbers!.data).readInt32LE()).toBe(5);
  expect([Buffer.from(texts!.data).toString(), [...texts!.ends!]]).toEqual(['ab', [2, 2]]);
});

test('an encoded block can be decoded', () => {
  const batch: Batch = {
    rows: 2,
    columns: [
      { kind: 'f64', data: Float64Array.of(7, NaN), nullCount: 1 },
      {
        kind: 'str',
        offsets: Uint32Array.of(0, 2, 2),
        bytes: Buffer.from('é'),
        nulls: Uint8Array.of(2),
        nullCount: 1,
      },
    ],
  };
  const heads = [
    { name: 'a', type: SqlType.INT, bytes: 4 },
    { name: 's', type: SqlType.NCHAR, bytes: 8 },
  ];
  const [numbers, texts] = readRawBlock(rawBlockOf(batch, heads));
  expect([...numbers!.nulls, ...texts!.nulls]).toEqual([0, 1, 0, 1]);
  expect([Buffer.from(texts!.data).toString(), [...texts!.ends!]]).toEqual(['é', [2, 2]]);
});

test('arbitrary bytes are either decoded or refused', async () => {
  const change = fc.tuple(fc.nat(message.length - 1), fc.nat(255));
  for (const read of [readBindMessage, readRawBlock])
    await fc.assert(
      fc.property(fc.array(change, { maxLength: 6 }), fc.nat(message.length), (changes, length) => {
        const bytes = Buffer.from(message);
        for (const [at, value] of changes) bytes[at] = value;
        try {
          read(bytes.subarray(0, changes.length > 3 ? length : message.length));
        } catch (error) {
          expect(error).toBeInstanceOf(TaosError);
        }
      }),
      { numRuns: 20_000, seed: 1 },
    );
});
