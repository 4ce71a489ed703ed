/** Any dnode serves any statement. */
import { startCluster } from '@tdnode/testcluster';
import { RECORDED_SETTINGS } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { readAreas, readDisputed, replay } from '../../coordinator/test/corpus.ts';

/**
 * Statements recorded on a single dnode whose results differ here: they list dnodes or request more
 * than one replica.
 */
const OF_ONE_DNODE = new Set([
  'show-0017',
  'show-0018',
  'db-alter-0039',
  'db-alter-0043',
  'db-alter-0052',
  'db-alter-0057',
  'db-options-0108',
]);

test('the corpus passes with statements sent round-robin to three dnodes', async () => {
  const { first, dnodes } = await startCluster({ dnodes: 3, settings: RECORDED_SETTINGS });
  const disputed = readDisputed();
  const failures: string[] = [];
  for (const area of readAreas().values()) {
    if (area.group !== 'default') continue;
    const { failed } = await replay(first, area, { others: dnodes.slice(1) });
    for (const [id, why] of failed)
      if (!disputed.has(id) && !OF_ONE_DNODE.has(id)) failures.push(`${id}: ${why}`);
  }
  expect(failures.join('\n')).toBe('');
});
