/** A request that the network has delayed must not undo later ones. */
import { expect, test } from 'vitest';
import { Copies } from './copies.ts';
import { targetService } from './target-service.ts';

/** Sends a write of run 1 to a target whose run is `before`, and `after` once the rows are stored. */
async function writeDuring(before: number, after: number, update: number): Promise<string[]> {
  const steps = [];
  let run = before;
  const feed = {
    inflow: async () => ({ run, target: { options: { update, precision: 'ms', keep: [] } } }),
    openInflow: async ({ resets }) => void steps.push(`reset ${resets}`),
  };
  const writeRows = async () => {
    steps.push('stored');
    run = after;
    return { rows: 0, expired: 0, refused: 0, refusals: [] };
  };
  const copies = new Copies(
    { forPipe: () => ({ inflows: feed }) },
    { name: 'd' },
    { id: 7, pipe: 'p', prefix: '', run: 1 },
  );
  await targetService(copies, { writeRows })
    .write([])
    .catch((error) => steps.push(error.message));
  return steps;
}

test.each([
  [1, 1, 1, ['stored']],
  [2, 2, 1, ['Connection replaced']],
  [1, 2, 1, ['stored', 'reset true']],
  [1, 2, 0, ['stored']],
])(
  'run %d before and %d after a write with update %d: %j',
  async (before, after, update, steps) => {
    expect(await writeDuring(before, after, update)).toEqual(steps);
  },
);
