import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { RunsBlock } from './blocks.ts';
import { OpenPiece } from './lane-head.ts';
import type { Piece } from './piece.ts';
import { ScratchPool } from './scratch.ts';

const ROWS = 100;
const pool = new ScratchPool();

/** A piece in which every third row matches. It counts the calls to `mark`. */
class CountingPiece implements Partial<Piece> {
  readonly rows = ROWS;
  readonly tsFirst = 0;
  readonly tsLast = ROWS;
  readonly stride = 1;
  asked = 0;

  mark(_column: number, _isWanted: unknown, mask: Uint8Array): boolean {
    this.asked++;
    for (let row = 0; row < ROWS; row++) mask[row] = row % 3 === 0 ? 1 : 0;
    return true;
  }

  lacks(): boolean {
    this.asked++;
    return true;
  }
}

test('a string filter evaluates each piece once when the rows of two pieces interleave', () => {
  const pieces = [new CountingPiece(), new CountingPiece()];
  const opens = pieces.map((piece) => new OpenPiece(piece as unknown as Piece, pool));
  const runs = Array.from({ length: 2 * ROWS }, (_, i) => {
    const row = i >> 1;
    return { open: opens[i & 1]!, from: row, to: row + 1 };
  });
  const spec = { colIds: [2], types: [SqlType.BINARY], scratch: () => pool.take() };
  const block = new RunsBlock(runs, { rows: runs.length, duplicateRows: 0 }, spec);
  const mask = new Uint8Array(runs.length);
  expect(block.mark(0, () => true, mask)).toBe(true);
  expect([...mask]).toEqual(runs.map(({ from }) => (from % 3 === 0 ? 1 : 0)));
  expect(block.lacks(0, new Uint8Array(1))).toBe(true);
  expect(pieces.map(({ asked }) => asked)).toEqual([2, 2]);
});
