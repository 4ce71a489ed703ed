/**
 * Vnode folders are created atomically, and survive a power failure once the vnode has been opened.
 */
import { silentLogger, type VgId } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { metersConfig } from '../fixtures/meters.ts';
import { replicationWithoutTransport } from '../replication/open-replica.ts';
import { Vnode } from '../vnode.ts';
import {
  createVnodeFolder,
  dropVnodeFolder,
  droppedVnodes,
  listVnodes,
  setVnodeAside,
  vnodeFolder,
  type VnodePlace,
} from './vnode-folder.ts';

const config = metersConfig();
const ALONE = { owner: 1, config: { voters: [1], learners: [], arbitrator: false } };

function placeOn(fs: VnodePlace['fs']): VnodePlace {
  return { fs, dataDir: '/data', keepDropped: false };
}

/** Opens the vnodes as a restart would, and returns their ids. */
function openedOn(fs: MemoryFileSystem): number[] {
  return listVnodes(placeOn(fs), () => true).map(({ vgId }) => {
    const folder = vnodeFolder(placeOn(fs), vgId);
    const services = { fs, clock: new ManualClock(), logger: silentLogger };
    Vnode.open(
      { ...services, replication: replicationWithoutTransport(1) },
      folder,
      config,
    ).close();
    return vgId;
  });
}

test('a vnode that opens after a kill during its creation survives a power failure', () => {
  const seen = new Set<string>();
  for (let stop = 0, isKilled = true; isKilled; stop++) {
    const memory = new MemoryFileSystem();
    memory.makeFolder('/data');
    memory.syncAll();
    const faulty = new FaultyFileSystem(memory);
    faulty.stopAfter(stop);
    isKilled = false;
    try {
      createVnodeFolder(placeOn(faulty), config, ALONE);
    } catch (error) {
      if (!(error instanceof CrashError)) throw error;
      isKilled = true;
    }
    const opened = openedOn(memory);
    const after = memory.crash({ data: 'drop', names: 'drop' });
    expect(openedOn(after), `killed at operation ${stop}`).toEqual(opened);
    seen.add(`${isKilled}, ${opened.length} opened`);
  }
  // An early kill leaves nothing, and a late one a complete vnode.
  expect([...seen]).toEqual(['true, 0 opened', 'true, 1 opened', 'false, 1 opened']);
});

test('dropped vnodes are purged after a week of uptime, but a superseded copy stays', () => {
  const place = { ...placeOn(new MemoryFileSystem()), keepDropped: true };
  const clock = new ManualClock();
  createVnodeFolder(place, metersConfig({}, 2), ALONE);
  createVnodeFolder(place, metersConfig({}, 3), ALONE);
  dropVnodeFolder(place, 2 as VgId);
  setVnodeAside(place, 3 as VgId);
  const dropped = droppedVnodes(place, { clock, logger: silentLogger });
  const names = (): string[] => place.fs.list('/data/vnode_bak').filter((name) => name !== 'ages');
  for (let hours = 0; hours < 8 * 24; hours++) {
    if (hours === 6 * 24) expect(names()).toEqual(['vnode2', 'vnode3.superseded-1']);
    dropped.tick();
    clock.advance(3_600_000);
  }
  expect(names()).toEqual(['vnode3.superseded-1']);
});

test('a dropGrace that is raised later keeps a dropped vnode for longer', () => {
  const place = { ...placeOn(new MemoryFileSystem()), keepDropped: true };
  const clock = new ManualClock();
  createVnodeFolder(place, metersConfig({}, 2), ALONE);
  dropVnodeFolder(place, 2 as VgId);
  let graceMs = 0;
  const dropped = droppedVnodes(place, { clock, logger: silentLogger }, () => graceMs);
  const isKeptAfter = (days: number): boolean => {
    clock.advance(days * 86_400_000);
    dropped.tick();
    return place.fs.exists('/data/vnode_bak/vnode2');
  };
  expect(isKeptAfter(0)).toBe(true);
  graceMs = 10 * 86_400_000;
  expect([isKeptAfter(9), isKeptAfter(2)]).toEqual([true, false]);
});
