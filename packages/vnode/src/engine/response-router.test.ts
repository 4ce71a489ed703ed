/**
 * Every thread must get the responses to its own requests, and the main thread all other messages.
 */
import { expect, test } from 'vitest';
import { ResponseRouter } from './response-router.ts';
import { MAX_REQUESTERS, type FromEngine } from './protocol.ts';

function routed(): {
  router: ResponseRouter;
  got: Record<'main' | 'first' | 'second', FromEngine[]>;
  detach: () => void;
} {
  const got = { main: [], first: [], second: [] } as Record<string, FromEngine[]>;
  const router = new ResponseRouter((message) => void got['main']!.push(message));
  const detach = router.add(1, (message) => void got['first']!.push(message));
  router.add(2, (message) => void got['second']!.push(message));
  return { router, got: got as ReturnType<typeof routed>['got'], detach };
}

const response = (batchId: number) => [batchId, 1] as const;
const turn = (...batchIds: number[]): FromEngine => ({
  kind: 'output',
  responses: batchIds.map(response),
});

test('write responses go to the thread that sent the writes', () => {
  const { router, got } = routed();
  router.post(
    turn(MAX_REQUESTERS, MAX_REQUESTERS + 1, 2 * MAX_REQUESTERS + 1, MAX_REQUESTERS + 2),
    [],
  );
  expect(got.main).toMatchObject([turn(MAX_REQUESTERS)]);
  expect(got.first).toMatchObject([turn(MAX_REQUESTERS + 1, 2 * MAX_REQUESTERS + 1)]);
  expect(got.second).toMatchObject([turn(MAX_REQUESTERS + 2)]);
});

test('rows and replies go to their requester, and other messages to the main thread', () => {
  const { router, got, detach } = routed();
  const rows = { kind: 'rows', stream: MAX_REQUESTERS + 1, batches: [], isLast: true } as const;
  const reply = { kind: 'reply', call: 3 * MAX_REQUESTERS + 2 } as const;
  const role = { vgId: 2, role: 'master', term: 1 };
  const news = { kind: 'output', responses: [], late: [], sent: [], roles: [role] } as unknown;
  for (const message of [rows, reply, news as FromEngine]) router.post(message, []);
  expect(got).toEqual({ main: [news], first: [rows], second: [reply] });
  detach();
  router.post(rows, []); // its requester has exited
  expect([got.main.length, got.first.length]).toEqual([1, 1]);
});
