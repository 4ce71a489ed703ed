import { expect, test } from 'vitest';
import { Applier } from './applier.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/** Creates an applier, and records the versions to which its machine is rolled back. */
function newApplier(versions: { readonly filesVersion: number }): {
  applier: Applier;
  rollbacks: number[];
} {
  const rollbacks: number[] = [];
  const machine = {
    ...versions,
    rollback: (toVersion: number) => void rollbacks.push(toVersion),
  };
  const log = { read: () => [] };
  return {
    applier: new Applier(machine as never as StateMachine, log as never as ReplicaLog),
    rollbacks,
  };
}

test('truncating above the applied version causes no rollback', () => {
  const { applier, rollbacks } = newApplier({ filesVersion: 3 });
  applier.truncateAfter(4);
  expect(rollbacks).toEqual([]);
});

test('truncating below the applied version rolls the machine back', () => {
  const { applier, rollbacks } = newApplier({ filesVersion: 3 });
  applier.applied = 9;
  applier.truncateAfter(4);
  expect(rollbacks).toEqual([4]);
  expect(applier.applied).toBe(4);
});
