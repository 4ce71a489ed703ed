/** Over links of any speed, the receiver requests each byte about once. */
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { crc32 } from 'node:zlib';
import { FileTarget } from './target.ts';

const TICK_MS = 100;
const SECONDS = 15;

for (const bytesPerSecond of [20_000, 100_000, 1_000_000]) {
  test(`${bytesPerSecond / 1000} KB/s: requests little more than the file size`, () => {
    const content = new Uint8Array(bytesPerSecond * SECONDS).map((_, i) => i % 251);
    const fs = new MemoryFileSystem();
    const file = { name: 'tsdb/1.seg', size: content.length, crc: crc32(content) };
    const wire: { offset: number; length: number; left: number }[] = [];
    let sentBytes = 0;
    const snapshotMeta = {
      version: 9,
      term: 1,
      config: { version: 0, config: { voters: [1], learners: [], arbitrator: false } },
    };
    const head = { from: 1, to: 2, term: 1, offerId: 1 };
    const target = new FileTarget(
      { fs, folder: '/restore' },
      { ...head, kind: 'offer', snapshotMeta, files: [file] },
      (_file, offset, length) => {
        wire.push({ offset, length, left: length });
        sentBytes += length;
      },
    );
    let ticks = 0;
    for (; target.completedStaging === undefined; ticks++) {
      for (let budget = (bytesPerSecond * TICK_MS) / 1000; budget > 0 && wire.length > 0;) {
        const piece = wire[0]!;
        const step = Math.min(budget, piece.left);
        piece.left -= step;
        budget -= step;
        if (piece.left > 0) continue;
        wire.shift();
        const { offset, length } = piece;
        const bytes = content.subarray(offset, offset + length);
        target.chunk({ ...head, kind: 'chunk', file: 0, offset, bytes });
      }
      expect(target.tick()).toBe(true);
    }
    expect(sentBytes).toBeLessThan(1.25 * content.length);
    // The link was rarely idle.
    expect(ticks).toBeLessThan(1.2 * SECONDS * (1000 / TICK_MS));
  });
}
