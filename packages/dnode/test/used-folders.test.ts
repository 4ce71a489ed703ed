/** What a start or a takeover does with a data folder that belongs to a cluster. */
import { defaultConfig, silentLogger } from '@tdnode/common';
import { copyFiles, startDnode } from '@tdnode/testcluster';
import { sql, type MemoryFileSystem } from '@tdnode/testkit';
import { beforeAll, describe, expect, test } from 'vitest';
import { LastClusterFile } from '../src/startup/last-cluster.ts';
import { planStart } from '../src/startup/plan-start.ts';
import { IdentityFiles } from '../src/state/identity.ts';
import { prepareTakeOver } from '../src/take-over/take-over.ts';

const OWN = '127.0.0.1:6030';
const OTHER = '127.0.0.1:7030';
let unused: MemoryFileSystem;
let used: MemoryFileSystem;
let clusterId: string;

beforeAll(async () => {
  const dnode = await startDnode();
  await dnode.stop();
  unused = copyFiles(dnode.fs);
  await dnode.startServing();
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.t (ts timestamp, v int)');
  await dnode.stop();
  used = dnode.fs;
  ({ clusterId } = new IdentityFiles(used, '/data').readIdentity()!);
});

/** `peer` is what answers at `OTHER`. No connection is made. */
function plan(
  fs: MemoryFileSystem,
  firstEp: string,
  peer?: { clusterId: string; dnodeId: number },
  isNewCluster = false,
) {
  const config = {
    ...defaultConfig(),
    fqdn: '127.0.0.1',
    firstEp,
    secondEp: OWN,
    dataDir: '/data',
    logDir: '/elsewhere',
  };
  return planStart({
    config,
    fs,
    secondaryDirs: [],
    isFqdnLocal: true,
    isNewCluster,
    logger: silentLogger,
    lastCluster: new LastClusterFile(config, fs, silentLogger, '/'),
    neighbours: {
      hasNamesake: async () => false,
      waitForCaller: async () => undefined,
      identify: async (endPoint) =>
        endPoint === OTHER && peer ? { ...peer, endPoint, version: '2', letterBox: '' } : undefined,
    },
  });
}

describe('a start', () => {
  const foreign = { clusterId: 'foreign', dnodeId: 1 };

  test('founds no cluster over an existing one, even when told to', async () => {
    expect(await plan(copyFiles(used), OWN, undefined, true)).toEqual({
      isFounder: false,
      seedNodes: [],
    });
  });

  test('keeps a cluster with data whose firstEp belongs to another', async () => {
    const fs = copyFiles(used);
    expect((await plan(fs, OTHER, foreign)).conflict).toContain('another cluster');
    expect(fs.list('/data')).toEqual(used.list('/data'));
    expect(fs.list('/data/vnode')).toEqual(used.list('/data/vnode'));
  });

  test('moves an unused cluster aside to join another', async () => {
    const fs = copyFiles(unused);
    expect(await plan(fs, OTHER, foreign)).toEqual({ isFounder: false, seedNodes: [OTHER] });
    expect(new IdentityFiles(fs, '/data').readIdentity()).toBeUndefined();
    expect(fs.list(`/data/cluster_bak/${clusterId}/mnode`).toSorted()).toEqual(
      unused.list('/data/mnode').toSorted(),
    );
  });

  test.each(['silent', 'without a cluster', 'a member'])(
    'keeps an unused cluster if firstEp is %s',
    async (kind) => {
      const fs = copyFiles(unused);
      const peer = { clusterId: kind === 'a member' ? clusterId : '', dnodeId: 2 };
      await plan(fs, OTHER, kind === 'silent' ? undefined : peer);
      expect([fs.exists('/data/mnode'), fs.exists('/data/cluster_bak')]).toEqual([true, false]);
    },
  );

  test('refuses a copy of a running dnode', async () => {
    await expect(plan(copyFiles(used), OTHER, { clusterId, dnodeId: 1 })).rejects.toHaveProperty(
      'detail',
      expect.stringContaining('is a copy'),
    );
  });

  test('refuses a folder that has lost the only mnode', async () => {
    const fs = copyFiles(used);
    fs.rename('/data/mnode', '/data/away');
    await expect(plan(fs, OWN)).rejects.toHaveProperty(
      'detail',
      expect.stringContaining('only copy'),
    );
  });
});

describe('a takeover', () => {
  function prepare(names: string) {
    const fs = copyFiles(used);
    const endPoints = ['self:1', 'lost:1', 'lost2:1', 'twin:1', 'twin:2'];
    new IdentityFiles(fs, '/data').writeDnodes(
      endPoints.map((endPoint, i) => ({ dnodeId: i + 1, endPoint })),
    );
    return prepareTakeOver(fs, '/data', [], names);
  }

  test('finds the named dnodes, and takes no vgroup that has its majority', () => {
    const { gone, taken, folders } = prepare('LOST, twin:2');
    expect([gone.map(({ dnodeId }) => dnodeId), taken, folders.size]).toEqual([[2, 5], [], 2]);
  });

  test.each([
    ['twin', 'exactly one'],
    ['los', 'exactly one'],
    ['lost,self', 'is this dnode'],
  ])('refuses %s', (names, reason) => {
    expect(() => prepare(names)).toThrow(
      expect.objectContaining({ detail: expect.stringContaining(reason) }),
    );
  });
});
