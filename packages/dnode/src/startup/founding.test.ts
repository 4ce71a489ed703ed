import { ErrorCode, TaosError, defaultConfig, silentLogger, type Config } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { planEmptyStart } from './founding.ts';
import { LastClusterFile } from './last-cluster.ts';
import { withRetries } from './neighbours.ts';
import type { StartPlan } from './start-context.ts';

interface Scene {
  readonly config?: Partial<Config>;
  /** The last run. */
  readonly last?: { peers?: string[]; mount?: string; config?: Partial<Config> };
  readonly mount?: string;
  /** The cluster ids with which secondEp answers, in turn. */
  readonly second?: (string | undefined)[];
  readonly hasNamesake?: boolean;
  readonly hasCaller?: boolean;
  readonly hasVnode?: boolean;
  readonly isNewCluster?: boolean;
}

const own = { fqdn: 'localhost', firstEp: 'LOCALHOST:6030', secondEp: 'h2:6030' };
const reachable = { fqdn: '192.0.2.1', firstEp: '192.0.2.1:6030' };

function planOf(scene: Scene): Promise<StartPlan> {
  const config = { ...defaultConfig(), ...own, dataDir: '/mnt/d/taos', ...scene.config };
  const fs = new MemoryFileSystem();
  fs.makeFolder(config.logDir);
  if (scene.hasVnode === true) fs.makeFolder('/mnt/d/taos/vnode/vnode2');
  if (scene.last !== undefined) {
    const { peers = [], mount = '/' } = scene.last;
    new LastClusterFile({ ...config, ...scene.last.config }, fs, silentLogger, mount).save(
      'c',
      peers,
    );
  }
  const answers = [...(scene.second ?? [])];
  const peer = { dnodeId: 2, endPoint: 'h2:6030', version: '2', letterBox: '' };
  return planEmptyStart({
    config,
    fs,
    secondaryDirs: [],
    isFqdnLocal: true,
    isNewCluster: scene.isNewCluster === true,
    logger: silentLogger,
    lastCluster: new LastClusterFile(config, fs, silentLogger, scene.mount ?? '/'),
    neighbours: {
      hasNamesake: async () => scene.hasNamesake === true,
      waitForCaller: async () =>
        scene.hasCaller === true ? { ...peer, clusterId: 'c' } : undefined,
      identify: async () => {
        const clusterId = answers.shift();
        return clusterId === undefined ? undefined : { ...peer, clusterId };
      },
    },
  });
}

test.each<[string, Scene]>([
  ['a first start', {}],
  ['a first start that other hosts could reach', { config: reachable }],
  ['a secondEp without a cluster', { second: [''] }],
  ['an emptied single server', { last: { mount: '/mnt/d' }, mount: '/mnt/d' }],
  ['a single server with a new disk', { last: {}, mount: '/mnt/d' }],
  [
    "another dnode's record",
    { last: { peers: ['h3:1'], config: { serverPort: 1, dataDir: '/x' } } },
  ],
])('%s founds a cluster', async (_, scene) => {
  expect(await planOf(scene)).toEqual({ isFounder: true, seedNodes: ['h2:6030'] });
});

test.each<[string, Scene, string[]]>([
  ['belonged to cluster c', { last: { peers: ['h3:6030'] } }, ['h2:6030', 'h3:6030']],
  [
    'belonged to cluster c',
    { last: { peers: ['h2:6030'], config: { dataDir: '/x' } } },
    ['h2:6030'],
  ],
  ['/mnt/d, which is not mounted', { last: { mount: '/mnt/d' } }, []],
  ['probably a copy', { hasNamesake: true }, []],
  ['secondEp h2:6030 belongs to cluster c', { second: ['c'] }, ['h2:6030']],
  ['secondEp h2:6030 belongs', { config: reachable, second: [undefined, 'c'] }, ['h2:6030']],
  ['expects a dnode', { config: reachable, hasCaller: true }, ['h2:6030']],
])('a first dnode waits, unless it is told to found: %s', async (reason, scene, seedNodes) => {
  const waitReason = expect.stringContaining(reason);
  expect(await planOf(scene)).toEqual({ isFounder: false, seedNodes, waitReason });
  expect((await planOf({ ...scene, isNewCluster: true })).isFounder).toBe(true);
});

test.each<Scene>([{ hasNamesake: true }, { last: { mount: '/mnt/d' } }])(
  'another dnode does not ask to join with %o',
  async (scene) => {
    expect((await planOf({ ...scene, config: { firstEp: 'h1:6030' } })).seedNodes).toEqual([]);
  },
);

test('--new-cluster passes neither old vnodes nor another firstEp', async () => {
  expect((await planOf({ isNewCluster: true, hasVnode: true })).waitReason).toMatch(/holds vnodes/);
  await expect(
    planOf({ isNewCluster: true, config: { firstEp: 'h1:6030' } }),
  ).rejects.toMatchObject({
    detail: expect.stringContaining('taos.cfg has h1:6030'),
  });
});

test('a peer that times out is waited for, but not forever', async () => {
  let late = 5;
  const call = async () => {
    if (late-- > 0) throw new TaosError(ErrorCode.RPC_TOO_SLOW);
    return 'c';
  };
  await expect(withRetries(3, call)).rejects.toMatchObject({ code: ErrorCode.RPC_TOO_SLOW });
  expect(await withRetries(3, call)).toBe('c');
});
