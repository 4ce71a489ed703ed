/** Tests calls between builds with different feature levels. */
import { advisory, count, since, string, struct } from '@tdnode/codec';
import { BUILD_LEVEL, OLDEST_LEVEL, call } from '@tdnode/contracts';
import { expect, onTestFinished, test } from 'vitest';
import { listeningServer, newClient } from '../../test/nodes.ts';

const NEXT = BUILD_LEVEL;
const plain = struct({ word: string });
const oldEcho = call({ name: 'test.echo', request: plain, response: plain, isIdempotent: true });
const newEcho = call({
  ...oldEcho,
  request: struct({ word: string, times: since(NEXT, count), hint: advisory(NEXT, string) }),
  response: struct({ word: string, hint: advisory(NEXT, string) }),
});

/** Sends a request to a server that has `served`, in a cluster of some level. */
async function ask(served, level, sent, request) {
  const { server, endPoint } = await listeningServer((one) =>
    one.handle(served, ({ word, times = 1, hint }) => ({ word: word.repeat(times), hint })),
  );
  const { client } = newClient({ level });
  onTestFinished(() => client.close().then(() => server.close()));
  return client.call(endPoint, sent, request);
}

test('at the new level all fields are sent', async () => {
  const request = { word: 'a', times: 2, hint: 'h' };
  expect(await ask(newEcho, NEXT, newEcho, request)).toEqual({ word: 'aa', hint: 'h' });
});

test('below the new level, an old server understands a new client, which omits advisory fields', async () => {
  expect(await ask(oldEcho, OLDEST_LEVEL, newEcho, { word: 'a', hint: 'h' })).toEqual({
    word: 'a',
  });
});

test('a new server understands a client that has not learnt of the level yet', async () => {
  expect(await ask(newEcho, OLDEST_LEVEL, newEcho, { word: 'a', hint: 'h' })).toEqual({
    word: 'a',
  });
});

test.each([
  ['a field', newEcho, { word: 'a', times: 2 }],
  ['a call', call({ ...oldEcho, since: NEXT }), { word: 'a' }],
])('%s of a level that the cluster has not reached is refused', async (_what, sent, request) => {
  await expect(ask(sent, OLDEST_LEVEL, sent, request)).rejects.toMatchObject({
    detail: expect.stringContaining(`needs feature level ${NEXT}`),
  });
});
