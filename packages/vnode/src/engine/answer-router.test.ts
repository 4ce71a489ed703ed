/**
 * Every thread must get the responses to its own requests, and the main thread all other messages.
 */
import { expect, test } from 'vitest';
import { AnswerRouter } from './answer-router.ts';
import { ASKERS, type FromEngine } from './protocol.ts';

function routed(): {
  router: AnswerRouter;
  got: Record<'main' | 'first' | 'second', FromEngine[]>;
  leave: () => void;
} {
  const got = { main: [], first: [], second: [] } as Record<string, FromEngine[]>;
  const router = new AnswerRouter((message) => void got['main']!.push(message));
  const leave = router.add(1, (message) => void got['first']!.push(message));
  router.add(2, (message) => void got['second']!.push(message));
  return { router, got: got as ReturnType<typeof routed>['got'], leave };
}

const answer = (flush: number) => ({ flush, versions: [1], errors: [] });
const turn = (...flushes: number[]): FromEngine => ({
  kind: 'turn',
  answers: flushes.map(answer),
});

test('write responses go to the thread that sent the writes', () => {
  const { router, got } = routed();
  router.post(turn(ASKERS, ASKERS + 1, 2 * ASKERS + 1, ASKERS + 2), []);
  expect(got.main).toMatchObject([turn(ASKERS)]);
  expect(got.first).toMatchObject([turn(ASKERS + 1, 2 * ASKERS + 1)]);
  expect(got.second).toMatchObject([turn(ASKERS + 2)]);
});

test('rows and replies go to their requester, and other messages to the main thread', () => {
  const { router, got, leave } = routed();
  const rows = { kind: 'rows', stream: ASKERS + 1, batches: [], isLast: true } as const;
  const reply = { kind: 'reply', call: 3 * ASKERS + 2 } as const;
  const role = { vgId: 2, role: 'master', term: 1 };
  const news = { kind: 'turn', answers: [], late: [], sent: [], roles: [role] } as unknown;
  for (const message of [rows, reply, news as FromEngine]) router.post(message, []);
  expect(got).toEqual({ main: [news], first: [rows], second: [reply] });
  leave();
  router.post(rows, []); // its requester has exited
  expect([got.main.length, got.first.length]).toEqual([1, 1]);
});
