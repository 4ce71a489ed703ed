/** The conformance corpus through the build and its threads, which servers in process do not have. */
import { RECORDED_SETTINGS } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { readAreas, readDisputed, replay } from '../../../coordinator/test/corpus.ts';
import { clusterOf } from '../cluster-harness.ts';

test('every statement that is not disputed returns the recorded result', async () => {
  const { first } = await clusterOf(1, RECORDED_SETTINGS);
  const disputed = readDisputed();
  const failures: string[] = [];
  for (const area of readAreas().values()) {
    if (area.group !== 'default') continue;
    const { failed } = await replay(first, area);
    for (const [id, why] of failed) if (!disputed.has(id)) failures.push(`${id}: ${why}`);
  }
  expect(failures.join('\n')).toBe('');
});
