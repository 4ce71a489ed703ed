/**
 * A thread that did not start the engines writes to them and notices their exit. The test plays the
 * engine's end of the port.
 */
import { ErrorCode, type VgId } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { EnginePort } from './port.ts';
import { MAX_REQUESTERS, type FromEngine, type ToEngine } from './protocol.ts';
import { DirectEngineClient } from './direct-engine-client.ts';

const vgId = 3 as VgId;

function connect(): {
  engines: DirectEngineClient;
  sent: ToEngine[];
  emit: (message: FromEngine) => void;
  end: (error: Error) => void;
} {
  const sent: ToEngine[] = [];
  let emit: (message: FromEngine) => void = () => {};
  let end: (error: Error) => void = () => {};
  const port: EnginePort = {
    post: (message) => void sent.push(message),
    listen: (receive) => (emit = receive),
    onExit: (gone) => (end = gone),
    terminate: async () => {},
  };
  const engines = new DirectEngineClient(5, { soon: (task) => task(), later: () => () => {} });
  engines.connect(1, 2, port);
  return { engines, sent, emit: (message) => emit(message), end: (error) => end(error) };
}

test('batch ids carry the number of the writing thread', async () => {
  const { engines, sent, emit } = connect();
  expect([engines.reaches(vgId), engines.reaches(2 as VgId)]).toEqual([true, false]);
  const written = engines.vnodes.write(vgId, 'submit', Uint8Array.of(1, 2, 3));
  const [work] = sent;
  if (work?.kind !== 'work') throw new Error('nothing was sent');
  expect(work.batchId % MAX_REQUESTERS).toBe(5);
  const response = [work.batchId, 7] as const;
  emit({ kind: 'output', responses: [response] });
  expect(await written).toEqual({ version: 7 });
});

test("an engine's exit fails its pending requests and makes it unreachable", async () => {
  const { engines, end } = connect();
  const written = engines.vnodes.write(vgId, 'submit', Uint8Array.of(1));
  const tids = engines.vnodes.tids({ vgId, uids: Float64Array.of(1) });
  const rows = engines.vnodes.query({ vgId, fragment: {} })[Symbol.asyncIterator]().next();
  end(new Error('out of memory'));
  for (const response of [written, tids]) await expect(response).rejects.toThrow(NetworkError);
  // The statement may be the cause, so it is not retried elsewhere and the coordinator remembers
  // it.
  await expect(rows).rejects.toMatchObject({ code: ErrorCode.VND_MSG_NOT_PROCESSED });
  expect(engines.reaches(vgId)).toBe(false);
});
