/** An arbitrator serves one cluster, even after a restart. */
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterBinding } from './cluster-binding.ts';

const first = { endPoint: 'hadoop1:6030', clusterId: 'a1' };
const other = { endPoint: 'hadoop7:6030', clusterId: 'b2' };

test('binds to the first cluster, and names both when it refuses another', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/votes');
  fs.syncFolder('/');
  const before = new ClusterBinding(fs, '/votes');
  expect(before.refusal(first)).toBeUndefined();
  const after = new ClusterBinding(fs.crash({ data: 'drop', names: 'drop' }), '/votes');
  expect(after.refusal(other)).toMatch(/^hadoop7:6030 belongs to cluster b2, and this .* a1:/u);
  expect(after.refusal(first)).toBeUndefined();
});
