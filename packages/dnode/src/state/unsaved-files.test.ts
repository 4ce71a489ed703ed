/** The dnode's view of its cluster does not depend on its disk. */
import { silentLogger } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterMap } from './cluster-map.ts';
import { FeatureLevel } from './feature-level.ts';
import { IdentityFiles } from './identity.ts';

test('a new dnode and a new level apply at once on a full disk, and are saved later', () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const files = new IdentityFiles(fs, '/data', silentLogger);
  const map = new ClusterMap(files);
  const level = new FeatureLevel(files, silentLogger);
  const notified: number[] = [];
  map.onChange(() => notified.push(map.dnodes.length));
  const dnodes = [1, 2].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));

  fs.fail({ operation: 'create', code: 'ENOSPC', times: Infinity });
  map.update(dnodes, dnodes);
  level.raise(41);
  files.saveAgain();
  expect([notified, level.current()]).toEqual([[2], 41]);
  expect(() => files.writeIdentity({ dnodeId: 1, clusterId: 'c' })).toThrow('ENOSPC');

  fs.heal();
  files.saveAgain();
  const restarted = new IdentityFiles(fs, '/data');
  expect([restarted.readDnodes(), restarted.readFeatureLevel()]).toEqual([dnodes, 41]);
});
