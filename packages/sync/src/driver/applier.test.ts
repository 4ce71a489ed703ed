import { expect, test } from 'vitest';
import { Applier } from './applier.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/** An applier over a log that is cut, and how often its machine was told to forget. */
function newApplier(versions: { readonly filesVersion: number }): {
  applier: Applier;
  forgotten: number[];
} {
  const forgotten: number[] = [];
  const machine = {
    ...versions,
    rollback: (toVersion: number) => void forgotten.push(toVersion),
  };
  const log = { read: () => [] };
  return {
    applier: new Applier(machine as never as StateMachine, log as never as ReplicaLog),
    forgotten,
  };
}

test('a cut above all that the machine has is none of its business', () => {
  const { applier, forgotten } = newApplier({ filesVersion: 3 });
  applier.cutAfter(4);
  expect(forgotten).toEqual([]);
});

test('a cut below what is applied takes it back to there', () => {
  const { applier, forgotten } = newApplier({ filesVersion: 3 });
  applier.applied = 9;
  applier.cutAfter(4);
  expect(forgotten).toEqual([4]);
  expect(applier.applied).toBe(4);
});
