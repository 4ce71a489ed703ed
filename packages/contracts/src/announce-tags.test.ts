import { ErrorCode, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { unannouncedTags, withAnnouncedTags } from './announce-tags.ts';

const ASSIGNMENT = { uid: 7, schemaUid: 1, colId: 1, value: 5 };

/** Sets a tag from a dnode that knows `level` at first, and the level of the guard from `learnsAtMs` on. */
async function stepsOf(level: number, learnsAtMs: number, refusal = unannouncedTags()) {
  const steps: string[] = [];
  let nowMs = 0;
  const announcer = {
    directory: {
      assignTags: async () => void steps.push('announce'),
      tagsChanged: async () => void steps.push('changed'),
    },
    featureLevel: () => (nowMs >= learnsAtMs ? 40 : level),
    clock: { monotonic: () => nowMs, sleep: async (ms: number) => void (nowMs += ms) },
  };
  await withAnnouncedTags(announcer, 2, [ASSIGNMENT], async (proof) => {
    steps.push(proof.length > 0 ? 'stored' : 'refused');
    if (proof.length === 0) throw refusal;
  }).catch(() => steps.push('failed'));
  return steps.join(' ');
}

test('a dnode that is refused waits until it knows the level, and then announces the value', async () => {
  expect(await stepsOf(40, 0)).toBe('announce stored changed');
  expect(await stepsOf(39 - 1, 10_000)).toBe('refused announce stored changed');
  expect(await stepsOf(39, 500)).toBe('announce refused announce stored changed');
});

test('it gives up if it never learns the level, and repeats no write that failed otherwise', async () => {
  expect(await stepsOf(39 - 1, Infinity)).toBe('refused failed');
  const timeout = new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL);
  expect(await stepsOf(39 - 1, 500, timeout)).toBe('refused failed');
});
