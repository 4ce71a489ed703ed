/** Tests the verdicts on replicas with scripted responses. */
import { encode } from '@tdnode/codec';
import { ErrorCode, StopController, TaosError, systemClock, type VgId } from '@tdnode/common';
import { NetworkError, RedirectError, replicaDigest, type ReplicaDigest } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { compareReplicas, type CompareEnvironment } from './compare-replicas.ts';

const sound: ReplicaDigest = { tables: 1, rows: 2, schemaHash: 3n, tableHash: 4n, rowHash: 5n };
const otherRows = { ...sound, rowHash: 6n };
const otherTags = { ...sound, tableHash: 6n };

/**
 * Each replica returns its responses in order and then repeats the last. Resolves with each
 * replica's status and detail.
 */
async function compare(
  answers: (ReplicaDigest | TaosError)[][],
  overrides: Partial<CompareEnvironment['vnodes']> = {},
  signal = new StopController(),
): Promise<string[]> {
  let version = 0;
  let now = 0;
  const vnodes: CompareEnvironment['vnodes'] = {
    write: async () => ({ version: ++version }),
    digest: ({ dnodeId }) => ({
      cancel: () => {},
      async *[Symbol.asyncIterator]() {
        const script = answers[dnodeId - 1]!;
        const answer = script.length > 1 ? script.shift()! : script[0]!;
        if (answer instanceof TaosError) throw answer;
        yield new Uint8Array(0);
        yield encode(replicaDigest, answer);
      },
    }),
    ...overrides,
  };
  const clock = { ...systemClock, now: () => 0, monotonic: () => (now += 1000) };
  const vgroup = { vgId: 2 as VgId, replicas: answers.map((_, i) => i + 1) };
  const checks = await compareReplicas(vgroup, { vnodes, clock, signal });
  return checks.map(({ status, detail }) => (detail === '' ? status : `${status}: ${detail}`));
}

test('the replica that differs from the majority is named', async () => {
  expect(await compare([[otherRows], [sound], [sound]])).toEqual([
    'differs: rows differ',
    'ok',
    'ok',
  ]);
});

test('without a majority all differ', async () => {
  const verdict = 'differs: tables or tags differ';
  expect(await compare([[sound], [otherTags]])).toEqual([verdict, verdict]);
});

test('a damaged or unreachable replica is named and the others are compared', async () => {
  const damage = new TaosError(ErrorCode.TDB_FILE_CORRUPTED, undefined, { detail: '7.seg' });
  const away = new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, 'h3 does not answer');
  expect(await compare([[sound], [damage], [away]])).toEqual([
    'ok',
    expect.stringMatching(/^damaged: .*7\.seg/),
    expect.stringMatching(/^unavailable: .*h3 does not answer/),
  ]);
});

test('waits for a lagging follower, but only for a limited time', async () => {
  const behind = new RedirectError([]);
  expect(await compare([[behind, sound], [behind]])).toEqual([
    'ok',
    expect.stringMatching(/^unavailable: .*has not reached version 1/),
  ]);
});

test('a lost view or a difference that does not persist is not reported', async () => {
  const lost = new TaosError(ErrorCode.VND_NOT_SYNCED);
  expect(await compare([[sound], [lost, otherRows, sound], [sound]])).toEqual(['ok', 'ok', 'ok']);
});

test('if the vgroup accepts no write, all its replicas are unavailable', async () => {
  const error = new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, { detail: 'no leader' });
  const verdict: unknown = expect.stringMatching(/^unavailable: .*no leader/);
  expect(await compare([[sound], [sound]], { write: () => Promise.reject(error) })).toEqual([
    verdict,
    verdict,
  ]);
});

test('a killed statement rejects with the kill reason', async () => {
  const signal = new StopController();
  signal.abort(new Error('killed'));
  await expect(compare([[sound]], {}, signal)).rejects.toThrow('killed');
});
