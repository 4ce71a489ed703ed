/** Operators here are stand-ins that advance a clock, so each time is known exactly. */
import { setImmediate as nextIteration } from 'node:timers/promises';
import type { Batch } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { PhysicalNode, PlanTarget } from '../../physical/nodes.ts';
import { Profiler } from './profiler.ts';

const gather = { kind: 'gather' } as PhysicalNode;
const sort = { kind: 'sort', input: gather } as PhysicalNode;
const batchOf = (rows: number): Batch => ({ rows, columns: [] });

test('each operator gets its own time and spills, and neither waits nor pauses', async () => {
  let nowMs = 0;
  const waitFor = async (ms: number): Promise<void> => {
    await nextIteration();
    nowMs += ms;
  };
  const host = {
    async *open(_target: PlanTarget) {
      for (let batch = 0; batch < 2; batch++) {
        await waitFor(100);
        yield new Uint8Array(1);
      }
    },
    pause: () => waitFor(1000),
    newFile: () => ({ append: (_bytes: Uint8Array) => 0, read() {}, close() {} }),
  };
  const profiler = new Profiler(sort, { monotonic: () => nowMs });
  async function* gathered(own: typeof host): AsyncGenerator<Batch> {
    for await (const _ of own.open({} as PlanTarget)) {
      nowMs += 1;
      yield batchOf(3);
    }
  }
  async function* sorted(own: typeof host): AsyncGenerator<Batch> {
    for await (const _ of profiler.measured(gather, gathered(profiler.hostOf(gather, host)))) {
      nowMs += 10;
      await own.pause();
      nowMs += 10;
      own.newFile().append(new Uint8Array(7));
    }
    yield batchOf(2);
  }
  for await (const _ of profiler.measured(sort, sorted(profiler.hostOf(sort, host)))) nowMs += 5;
  expect(profiler.result()).toEqual({
    operators: [
      { rows: 2, ownMs: 40, waitMs: 0, spilledBytes: 14 },
      { rows: 6, ownMs: 2, waitMs: 200, spilledBytes: 0 },
    ],
    reader: { rows: 0, ownMs: 5, waitMs: 0, spilledBytes: 0 },
  });
});
