import type { VgId } from '@tdnode/common';
import { expect, test } from 'vitest';
import { visitFrames } from './frame-run.ts';
import { OutgoingFrames } from './outgoing-frames.ts';

test('the main thread gets files, and the frames that have no connection, in their order', () => {
  const frames = new OutgoingFrames();
  const add = (peer: number, vgId: number, mark: number, lane: 'live' | 'bulk' = 'live'): void =>
    frames.add(vgId as VgId, peer, [new Uint8Array(5000).fill(mark)], lane);
  // Dnode 2 is connected for vgroup 4 only, and dnode 3 offers no connections.
  [4, 5, 4, 5].forEach((vgId, i) => add(2, vgId, i));
  add(2, 4, 8, 'bulk');
  add(3, 4, 9);
  const direct: string[] = [];
  const rest = frames.takeRest({
    isOffered: (peer) => peer === 2,
    send: (peer, vgId, bytes) => vgId === 4 && direct.push(`${peer} ${vgId} ${bytes[0]}`) > 0,
    flush: () => void direct.push('flush'),
  });
  const posted: string[] = [];
  for (const [peer, lane, run] of rest)
    visitFrames(run, (vgId, bytes) => void posted.push(`${peer} ${vgId} ${bytes[0]} ${lane}`));
  expect(direct).toEqual(['2 4 0', '2 4 2', 'flush']);
  expect(posted).toEqual(['2 4 8 bulk', '3 4 9 live', '2 5 1 live', '2 5 3 live']);
});
