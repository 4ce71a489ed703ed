/** The seal that keeps writes from a successor while an undo merges it. */
import { expect, test } from 'vitest';
import { CREATE, DROP, open, put } from './successor-site.ts';

test('a write between two seals of one merge is not lost', async () => {
  const { root, rows, undoWith } = await open();
  await root.run(CREATE, put('(1, 1, null)'), DROP, put('(3, 30, null)'));
  let attempts = 0;
  await undoWith((real) => ({
    async replaceSuccessors(request) {
      if (attempts++ === 0) {
        // The write returns once the lease has ended. A late renewal then makes a new seal.
        await root.run(put('(4, 40, null)'));
        const { db, vgId, pairs } = request;
        await real.sealSuccessors({ db, vgId, uids: pairs.map(({ successor }) => successor.uid) });
      }
      return real.replaceSuccessors(request);
    },
  }));
  expect(await rows()).toEqual([
    ['a', 1, 1],
    ['a', 3, 30],
    ['a', 4, 40],
  ]);
});
