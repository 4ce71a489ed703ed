/** Frames are read from a run in order and 8-byte aligned, and returned buffers are reused. */
import type { VgId } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FrameRun, singleRun, visitFrames } from './frame-run.ts';
import { IncomingFrames } from './incoming-frames.ts';
import { OutgoingFrames } from './outgoing-frames.ts';

type Frame = readonly [vgId: number, bytes: readonly number[]];

function framesOf(run: Uint8Array<ArrayBuffer>): Frame[] {
  const frames: Frame[] = [];
  visitFrames(run, (vgId, bytes) => {
    expect(bytes.byteOffset % 8).toBe(0);
    frames.push([vgId, [...bytes]]);
  });
  return frames;
}

const frames = fc.array(fc.tuple(fc.integer({ min: 2, max: 9 }), fc.uint8Array()), {
  maxLength: 40,
});

test("a run returns the frames that were added, regardless of its buffer's earlier content", async () => {
  await fc.assert(
    fc.property(frames, fc.nat(64), (all, size) => {
      const run = new FrameRun(new Uint8Array(size * 8).fill(255).buffer);
      const half = (bytes: Uint8Array): number => bytes.length >> 1;
      for (const [vgId, bytes] of all)
        run.add(vgId as VgId, [bytes.subarray(0, half(bytes)), bytes.subarray(half(bytes))]);
      expect(run.length % 8).toBe(0);
      expect(framesOf(run.take())).toEqual(all.map(([vgId, bytes]) => [vgId, [...bytes]]));
    }),
    { seed: 1 },
  );
});

test('a single-frame run has an exactly sized buffer', () => {
  const run = singleRun(5 as VgId, [Uint8Array.of(1, 2), Uint8Array.of(3)]);
  expect([run.length, run.buffer.byteLength]).toEqual([16, 16]);
  expect(framesOf(run)).toEqual([[5, [1, 2, 3]]]);
});

test('small incoming frames share exactly sized runs, and all frames keep their order', () => {
  const incoming = new IncomingFrames();
  const sizes = [50, 3000, 20_000, 16_000, 16_000, 16_000, 16_000, 16_000, 50];
  sizes.forEach((size, i) => incoming.add(7 as VgId, new Uint8Array(size).fill(i)));
  const runs = incoming.take();
  const firstBytes = runs.map((run) => framesOf(run).map(([, bytes]) => bytes[0]));
  expect(firstBytes).toEqual([[0, 1], [2], [3, 4, 5, 6], [7, 8]]);
  expect(runs.map(({ buffer }) => buffer.byteLength)).toEqual(runs.map(({ length }) => length));
  expect(incoming.isEmpty).toBe(true);
});

test('live frames form one run per peer, split in order when it grows large', () => {
  const outgoing = new OutgoingFrames();
  const frame = (fill: number): Uint8Array => new Uint8Array(100_000).fill(fill);
  for (let i = 0; i < 4; i++)
    for (const peer of [2, 3]) outgoing.add(7 as VgId, peer, [frame(i)], 'live');
  outgoing.add(7 as VgId, 2, [frame(9)], 'bulk');
  const sent = outgoing.take();
  expect(outgoing.isEmpty).toBe(true);
  const seen = (peer: number, lane: string): number[] =>
    sent
      .filter((one) => one[0] === peer && one[1] === lane)
      .flatMap(([, , run]) => framesOf(run).map(([, bytes]) => bytes[0]!));
  expect(seen(2, 'live')).toEqual([0, 1, 2, 3]);
  expect(seen(3, 'live')).toEqual([0, 1, 2, 3]);
  expect(seen(2, 'bulk')).toEqual([9]);
  expect(sent.length).toBe(5);
});

test('a run is lazy only if all its frames are', () => {
  const outgoing = new OutgoingFrames();
  const lanes = (): string[] => outgoing.take().map(([, lane]) => lane);
  for (let i = 0; i < 2; i++) outgoing.add(7 as VgId, 2, [Uint8Array.of(i)], 'lazy');
  expect(lanes()).toEqual(['lazy']);
  for (const lane of ['lazy', 'live', 'lazy'] as const)
    outgoing.add(7 as VgId, 2, [Uint8Array.of(1)], lane);
  outgoing.add(7 as VgId, 3, [Uint8Array.of(1)], 'lazy');
  expect(lanes()).toEqual(['live', 'lazy']);
});

test('returned buffers are reused, except large ones', () => {
  const outgoing = new OutgoingFrames();
  const bufferOf = (bytes: number): ArrayBuffer => {
    outgoing.add(7 as VgId, 2, [new Uint8Array(bytes)], 'live');
    return outgoing.take()[0]![2].buffer;
  };
  const small = bufferOf(5000);
  outgoing.recycle([small]);
  expect(bufferOf(5000)).toBe(small);
  const large = bufferOf(2 * 1024 * 1024);
  outgoing.recycle([large]);
  expect(bufferOf(5000)).not.toBe(large);
});
