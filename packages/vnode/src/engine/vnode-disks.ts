import {
  CROWDED_DISK_SHARE,
  ErrorCode,
  TaosError,
  diskAccountOf,
  errorMessageOf,
  type Logger,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { ambiguousCopies, isNewerCopy, newestCopy } from './vnode-copies.ts';
import {
  attachDropped,
  dropVnodeFolder,
  droppedFolder,
  hasDropped,
  listVnodes,
  purgeDropped,
  seedFolder,
  setVnodeAside,
  vnodeCount,
  vnodeFolder,
  type FoundVnode,
  type VnodePlace,
} from './vnode-folder.ts';

/**
 * Longest wait for `placementLock`. The engine that holds it may have died, and continuing without
 * the lock risks only an uneven spread of vnodes over the disks.
 */
const LOCK_MS = 1000;

/** Where an engine keeps its vnodes. */
export interface DiskServices {
  /** The primary disk. Its settings apply to all. */
  readonly place: VnodePlace;
  /** The other data folders, each with a `vnode/` folder; omitted: none. */
  readonly secondaryDirs?: readonly string[];
  /**
   * A four-byte lock shared by all engines, so that concurrent placements see each other's folders.
   */
  readonly placementLock?: SharedArrayBuffer;
  readonly logger: Logger;
}

/**
 * The disks of a dnode: finds, places, drops and reattaches vnode folders. A vnode never changes
 * disks; a dropped one is kept in the vnode_bak/ of its own disk. The folders are the only record
 * of where a vnode is.
 */
export class VnodeDisks {
  /** The primary disk comes first. */
  readonly #all: readonly VnodePlace[];
  readonly #services: DiskServices;

  constructor(services: DiskServices) {
    const { place, secondaryDirs = [] } = services;
    this.#services = services;
    this.#all = [place, ...secondaryDirs.map((dataDir) => ({ ...place, dataDir }))];
  }

  /**
   * Lists the vnodes on all disks by ascending vgId, each once. Moves outdated copies to
   * vnode_bak/.
   */
  list(isMine: (vgId: number) => boolean): FoundVnode[] {
    const found = this.#all.flatMap((disk) =>
      listVnodes(disk, isMine).map((vnode) => ({ disk, vnode })),
    );
    const vnodes = new Map<VgId, FoundVnode>();
    for (const { disk, vnode } of found)
      if (!this.#setAsideIfOutdated(disk, vnode.vgId)) vnodes.set(vnode.vgId, vnode);
    return [...vnodes.values()].sort((a, b) => a.vgId - b.vgId);
  }

  #setAsideIfOutdated(disk: VnodePlace, vgId: VgId): boolean {
    const folder = vnodeFolder(disk, vgId);
    const newer = this.holders(vgId)
      .map((holder) => vnodeFolder(holder, vgId))
      .find((other) => other !== folder && isNewerCopy(disk.fs, other, folder));
    if (newer !== undefined) this.#setAside(disk, vgId, `${newer} has replaced it`);
    return newer !== undefined;
  }

  #setAside(disk: VnodePlace, vgId: VgId, why: string): void {
    setVnodeAside(disk, vgId);
    this.#services.logger.warn(
      'VND',
      `vgId:${vgId}, ${vnodeFolder(disk, vgId)} was moved to ${disk.dataDir}/vnode_bak and stays there until you delete it: ${why}`,
    );
  }

  /** The disks that have a folder of the vnode. */
  holders(vgId: VgId): VnodePlace[] {
    return this.#all.filter((disk) => disk.fs.exists(vnodeFolder(disk, vgId)));
  }

  /** The disk of a vnode. Throws if there is none, or more than one. */
  of(vgId: VgId): VnodePlace {
    const holders = this.holders(vgId);
    if (holders.length > 1) throw ambiguousCopies(holders.map((disk) => vnodeFolder(disk, vgId)));
    if (holders[0] !== undefined) return holders[0];
    const dataDirs = this.#all.map(({ dataDir }) => dataDir).join(', ');
    throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
      detail: `the folder vnode/vnode${vgId} has disappeared from dataDir ${dataDirs}`,
    });
  }

  /** Picks the disk for a new vnode, or reuses that of an earlier, failed attempt. */
  forVnode(vgId: VgId): VnodePlace {
    return this.holders(vgId)[0] ?? this.#claim((disk) => vnodeFolder(disk, vgId));
  }

  /**
   * Picks the disk for a seed: a new vnode that is built from a copy of another, for a restore or a
   * split.
   */
  forSeed(vgId: VgId): VnodePlace {
    return this.#claim((disk) => seedFolder(disk, vgId));
  }

  /**
   * Creates a folder on the best-ranked disk that accepts it, and returns that disk. With a single
   * disk, it creates nothing.
   */
  #claim(folderOn: (disk: VnodePlace) => string): VnodePlace {
    const { place, placementLock = new SharedArrayBuffer(4) } = this.#services;
    if (this.#all.length === 1) return place;
    const lock = new Int32Array(placementLock);
    while (Atomics.exchange(lock, 0, 1) === 1)
      if (Atomics.wait(lock, 0, 1, LOCK_MS) === 'timed-out') break;
    try {
      for (const disk of this.#ranked()) {
        try {
          disk.fs.makeFolder(folderOn(disk));
          return disk;
        } catch (error) {
          this.#logUnusableDisk(disk, error);
        }
      }
      return place; // the caller fails there, with the disk's own error
    } finally {
      Atomics.store(lock, 0, 0);
      Atomics.notify(lock, 0);
    }
  }

  /**
   * Ranks disks by fewest vnodes, with those that are crowded or below the free space reserve last.
   * Ties go to the most free space. The mnode relies on this order when it checks for room.
   */
  #ranked(): VnodePlace[] {
    const usable = this.#all.flatMap((disk) => {
      const { fs, dataDir } = disk;
      try {
        // Only the primary disk may lack vnode/: a secondary one that does was unmounted.
        const isUnused = disk === this.#services.place && !fs.exists(`${dataDir}/vnode`);
        const count = isUnused ? 0 : vnodeCount(disk);
        const account = diskAccountOf(fs, dataDir);
        const free = account.measure();
        const totalBytes = fs.diskOf?.(dataDir)?.totalBytes ?? 0;
        const isCrowded =
          free < Math.max(account.minimalFreeBytes, (1 - CROWDED_DISK_SHARE) * totalBytes);
        return [{ disk, free, rank: isCrowded ? Number.MAX_SAFE_INTEGER : count }];
      } catch (error) {
        this.#logUnusableDisk(disk, error);
        return [];
      }
    });
    usable.sort((a, b) => a.rank - b.rank || (a.free === b.free ? 0 : b.free - a.free));
    return usable.map(({ disk }) => disk);
  }

  #logUnusableDisk({ dataDir }: VnodePlace, error: unknown): void {
    const { logger } = this.#services;
    logger.error('VND', `dataDir ${dataDir} cannot take a new vnode: ${errorMessageOf(error)}`);
  }

  /**
   * Drops a vnode. Over all disks, vnode_bak/ keeps only the newest copy as the dropped vnode,
   * because `attach` must not bring back an older one. If the copy is outdated or there are
   * several, they are set aside for the operator instead.
   */
  drop(vgId: VgId): void {
    const [disk, ...more] = this.holders(vgId);
    if (disk === undefined) return;
    if (more.length > 0) {
      for (const holder of [disk, ...more])
        this.#setAside(holder, vgId, 'the vnode was on several disks');
      return;
    }
    const earlier = this.#all.filter((other) => other !== disk && hasDropped(other, vgId));
    const newer = earlier
      .map((other) => droppedFolder(other, vgId))
      .find((kept) => isNewerCopy(disk.fs, kept, vnodeFolder(disk, vgId)));
    if (newer !== undefined) return this.#setAside(disk, vgId, `${newer} has replaced it`);
    for (const other of earlier) purgeDropped(other, vgId);
    dropVnodeFolder(disk, vgId);
  }

  /** Moves the newest dropped copy back into service. Returns false if no disk has one. */
  attach(config: VnodeConfig): boolean {
    const { vgId } = config;
    const holders = this.#all.filter((disk) => hasDropped(disk, vgId));
    if (holders.length === 0) return false;
    const folders = holders.map((disk) => droppedFolder(disk, vgId));
    const newest = newestCopy(this.#services.place.fs, folders);
    if (newest === undefined) throw ambiguousCopies(folders);
    attachDropped(holders[folders.indexOf(newest)]!, config);
    return true;
  }

  /** Removes a dropped vnode from every vnode_bak/. */
  purge(vgId: VgId): void {
    for (const disk of this.#all) purgeDropped(disk, vgId);
  }
}
