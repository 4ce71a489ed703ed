/**
 * A thread that did not start the engines writes to them and notices their exit. The test plays the
 * engine's end of the port.
 */
import { ErrorCode, type VgId } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { EnginePort } from './port.ts';
import { ASKERS, type FromEngine, type ToEngine } from './protocol.ts';
import { VisitedEngines } from './visited-engines.ts';

const vgId = 3 as VgId;

function visit(): {
  engines: VisitedEngines;
  sent: ToEngine[];
  say: (message: FromEngine) => void;
  end: (error: Error) => void;
} {
  const sent: ToEngine[] = [];
  let say: (message: FromEngine) => void = () => {};
  let end: (error: Error) => void = () => {};
  const port: EnginePort = {
    post: (message) => void sent.push(message),
    listen: (receive) => (say = receive),
    onGone: (gone) => (end = gone),
    terminate: async () => {},
  };
  const engines = new VisitedEngines(5, { soon: (task) => task(), later: () => () => {} });
  engines.connect(1, 2, port);
  return { engines, sent, say: (message) => say(message), end: (error) => end(error) };
}

test('batch ids carry the number of the writing thread', async () => {
  const { engines, sent, say } = visit();
  expect([engines.reaches(vgId), engines.reaches(2 as VgId)]).toEqual([true, false]);
  const written = engines.submit(vgId, Uint8Array.of(1, 2, 3));
  const [work] = sent;
  if (work?.kind !== 'work') throw new Error('nothing was sent');
  expect(work.flush % ASKERS).toBe(5);
  const answer = { flush: work.flush, versions: [7], errors: [] };
  say({ kind: 'turn', answers: [answer] });
  expect(await written).toEqual({ version: 7 });
});

test("an engine's exit fails its pending requests and makes it unreachable", async () => {
  const { engines, end } = visit();
  const written = engines.submit(vgId, Uint8Array.of(1));
  const tids = engines.vnodes.tids({ vgId, uids: Float64Array.of(1) });
  const rows = engines.vnodes.query({ vgId, fragment: {} })[Symbol.asyncIterator]().next();
  end(new Error('out of memory'));
  for (const answer of [written, tids]) await expect(answer).rejects.toThrow(NetworkError);
  // The statement may be the cause, so it is not retried elsewhere and the coordinator remembers
  // it.
  await expect(rows).rejects.toMatchObject({ code: ErrorCode.VND_MSG_NOT_PROCESSED });
  expect(engines.reaches(vgId)).toBe(false);
});
