/** When a command of the mnode leader may remove a vnode. */
import { ErrorCode, TaosError, replicaIdOf, silentLogger } from '@tdnode/common';
import type { VnodeCommand } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import type { EngineClient } from '@tdnode/vnode';
import { expect, test } from 'vitest';
import { VnodeExecutor } from './vnode-executor.ts';

const DROP = { kind: 'drop', vgId: 2 } as VnodeCommand;

function create(life: number): VnodeCommand {
  return {
    kind: 'create',
    config: { vgId: 2, db: 'd', options: { keep: [1, 1, 1] } },
    life,
  } as unknown as VnodeCommand;
}

/** The dnode has the vnodes 2 and 3. `state` is their incarnation, or the error of their engine. */
function setUp(state: number | TaosError) {
  const calls: string[] = [];
  const record = async (call: string): Promise<void> => void calls.push(call);
  const engines = {
    opened: [
      { vgId: 2, db: 'd' },
      { vgId: 3, db: 'd' },
    ],
    size: 1,
    engineOf: () => 0,
    vnodes: {
      async stats() {
        if (state instanceof TaosError) throw state;
        return { replication: { role: 'slave', replicaId: replicaIdOf(state, 1) } };
      },
    },
    create: () => record('create'),
    drop: (vgId: number) => record(`drop ${vgId}`),
  };
  const options = { logger: silentLogger, clock: new ManualClock(), disks: [] };
  return {
    calls,
    engines,
    executor: new VnodeExecutor(engines as unknown as EngineClient, options),
  };
}

const damaged = new TaosError(ErrorCode.TDB_FILE_CORRUPTED);

test.each<[string, number | TaosError, number, boolean]>([
  ['a repeated first command', 0, 0, false],
  ['a repeated later command', 2, 2, false],
  ['an outdated command', 2, 1, false],
  ['the first command, for a damaged vnode', damaged, 0, false],
  ['a later incarnation', 1, 2, true],
  ['a later incarnation, for a damaged vnode', damaged, 1, true],
])('%s', async (_, state, life, isReplaced) => {
  const { calls, executor } = setUp(state);
  await executor.applyCommand(create(life));
  expect(calls).toEqual(isReplaced ? ['drop 2', 'create'] : []);
});

test('a drop that arrives twice removes its vnode once, and no other', async () => {
  const { calls, executor } = setUp(0);
  await Promise.all([executor.applyCommand(DROP), executor.applyCommand(DROP)]);
  expect([calls, executor.has(2), executor.has(3)]).toEqual([['drop 2'], false, true]);
});

test('a create waits for the drop before it', async () => {
  const { calls, executor } = setUp(0);
  await Promise.all([executor.applyCommand(DROP), executor.applyCommand(create(0))]);
  expect([calls, executor.has(2)]).toEqual([['drop 2', 'create'], true]);
});

test('a vnode that could not be dropped is still known', async () => {
  const { engines, executor } = setUp(0);
  engines.drop = () => Promise.reject(damaged);
  await expect(executor.applyCommand(DROP)).rejects.toBe(damaged);
  expect(executor.has(2)).toBe(true);
});
