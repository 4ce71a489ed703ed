/** Which stored states may stand for their rows. */
import type { AggregateFragment, RollupRead, TimeRange } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { Scan } from '../../scan.ts';
import { RollupStates } from './rollup-states.ts';

interface Scene {
  readonly computedBefore?: number;
  readonly changed?: readonly TimeRange[];
  readonly removedBefore?: number;
  readonly sourceFrom?: number;
  readonly queried?: object;
}

const SOURCE_UID = 1;
const CURRENT = { computedBefore: 1000, changed: [] };

function fixed(width: number, step = width, phase = 0): object {
  return { kind: 'fixed', width, step, phase, precision: 'ms' };
}

/** The query's windows that get the state of the times 100 to 199. */
function targetsOf(scene: Scene): readonly number[] {
  const { computedBefore: before, changed, removedBefore = -Infinity, sourceFrom } = scene;
  const computed = before === undefined ? undefined : { before };
  const rollup = {
    uid: 2,
    sourceUid: SOURCE_UID,
    sourceFrom,
    window: fixed(100),
    states: [],
    computed,
  };
  const scan: Pick<Scan, 'changedSince' | 'retention'> = {
    changedSince: (uid) => (uid === SOURCE_UID ? changed : []),
    retention: (uid) => ({ cutoff: 500, removedBefore: uid === SOURCE_UID ? removedBefore : 500 }),
  };
  const fragment = { window: scene.queried, groupBy: [] } as unknown as AggregateFragment;
  return new RollupStates(fragment, rollup as unknown as RollupRead, scan as Scan).windowAt(100)
    .targets;
}

test.each<[string, Scene]>([
  ['it is current', CURRENT],
  ['it is the last that was computed', { ...CURRENT, computedBefore: 200 }],
  ['rows changed just before it', { ...CURRENT, changed: [{ from: 0, to: 99 }] }],
  ['rows changed just after it', { ...CURRENT, changed: [{ from: 200, to: 300 }] }],
  [
    'its first row is removed, whatever changed',
    { removedBefore: 101, changed: [{ from: 0, to: 300 }] },
  ],
  ['its first row was never in this cluster', { sourceFrom: 101 }],
  ['rows were removed after a restore', { sourceFrom: 0, removedBefore: 200 }],
])('a state is used if %s', (_, scene) => {
  expect(targetsOf(scene)).toEqual([0]);
});

test.each<[string, Scene]>([
  ['the vnode has no progress', { changed: [] }],
  ['the changes are unknown', { computedBefore: 1000 }],
  ['it is not complete', { ...CURRENT, computedBefore: 100 }],
  ['its first time changed', { ...CURRENT, changed: [{ from: 0, to: 100 }] }],
  [
    'its last time changed',
    {
      ...CURRENT,
      changed: [
        { from: 0, to: 1 },
        { from: 199, to: 300 },
      ],
    },
  ],
  ['only earlier rows are removed', { removedBefore: 100, sourceFrom: 100 }],
])('the rows are read instead if %s', (_, scene) => {
  expect(targetsOf(scene)).toEqual([]);
});

test.each([
  [fixed(200), [0]],
  [fixed(200, 100), [0, 100]],
  [fixed(150), []],
  [fixed(200, 200, 150), []],
])('a state goes only to windows that hold all of it: %j', (queried, targets) => {
  expect(targetsOf({ ...CURRENT, queried })).toEqual(targets);
});
