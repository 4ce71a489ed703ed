import { StopController, TaosError, type VgId } from '@tdnode/common';
import {
  RedirectError,
  type FlushProgress,
  type FlushRequest,
  type VnodeService,
} from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { flushReplicas } from './flush-replicas.ts';

const MINUTE = 60_000;
const vgroups = [{ db: 'd', vgId: 2 as VgId, replicas: [1, 2] }];
const mnode = { database: async () => ({ vgroups }) };

/** Skips the pauses between polls. */
class HastyClock extends ManualClock {
  override async sleep(): Promise<void> {}
}

/** Compacts one vgroup. Dnode 1 is done at once; each poll of dnode 2 takes a minute. */
async function compact(
  progressAt: (minute: number) => FlushProgress,
  signal = new StopController(),
) {
  const clock = new HastyClock();
  let minutes = 0;
  const vnodes = {
    write: async () => ({ version: 7 }),
    async flush(request: FlushRequest) {
      expect(request).toMatchObject({ version: 7, compacts: true });
      if (request.dnodeId === 1) return { kind: 'done' };
      clock.advance(MINUTE);
      return progressAt(++minutes);
    },
  } as unknown as VnodeService;
  const error = await flushReplicas(vgroups, {
    mnode,
    vnodes,
    clock,
    signal,
    compacts: true,
  }).catch((thrown: unknown) => thrown);
  return { minutes, error };
}

test('a compaction has no time limit while its backlog shrinks, even if new files raise it', async () => {
  const result = await compact((minute) =>
    minute === 100
      ? { kind: 'done' }
      : { kind: 'compacting', backlog: minute < 50 ? 100 - minute : 900 - minute },
  );
  expect(result).toEqual({ minutes: 100, error: undefined });
});

test.each<[FlushProgress, number, string]>([
  [{ kind: 'flushing' }, 10, 'the flush has not finished in 600 s'],
  [{ kind: 'compacting', backlog: 5 }, 11, 'the backlog of 5 bytes has not shrunk in 600 s'],
  [
    { kind: 'compacting', backlog: 6e8 },
    21,
    'the backlog of 600000000 bytes has not shrunk in 1200 s',
  ],
])('a replica that stays at %o is named', async (progress, minutes, why) => {
  expect(await compact(() => progress)).toMatchObject({
    minutes,
    error: { detail: expect.stringContaining(`vgroup 2 on dnode 2 was not compacted: ${why}`) },
  });
});

test('a killed statement stops polling', async () => {
  const stop = new StopController();
  const killed = new TaosError(527);
  const result = await compact((minute) => {
    if (minute === 3) stop.abort(killed);
    return { kind: 'compacting', backlog: 100 - minute };
  }, stop);
  expect(result).toEqual({ minutes: 3, error: killed });
});

test.each([
  [[2], true, 'done'],
  [[2], false, 'vgroup 2 on dnode 2 was not compacted'],
  [[1, 2], true, 'was not compacted: the replica is silent'],
])('with dnodes %o offline and skipsOffline %s: %s', async (offline, skipsOffline, outcome) => {
  const clock = new HastyClock();
  const vnodes = {
    write: async () => ({ version: 7 }),
    async flush({ dnodeId }: FlushRequest) {
      clock.advance(1000);
      if (offline.includes(dnodeId)) throw new RedirectError([], 'offline');
      return { kind: 'done' };
    },
  } as unknown as VnodeService;
  const environment = {
    mnode,
    vnodes,
    clock,
    signal: new StopController(),
    compacts: true,
    skipsOffline,
  };
  const result = await flushReplicas(vgroups, environment).then(
    () => 'done',
    (error: TaosError) => error.detail,
  );
  expect(result).toContain(outcome);
});
