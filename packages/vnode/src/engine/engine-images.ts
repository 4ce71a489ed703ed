import {
  CorruptionError,
  ErrorCode,
  TaosError,
  isOutOfSpace,
  isUnreadable,
  type VgId,
} from '@tdnode/common';
import type {
  FinishedSeed,
  ImageService,
  SeedEnd,
  SeedStart,
  VnodeConfig,
} from '@tdnode/contracts';
import type { MetaLoader } from '../meta/meta-loader.ts';
import { loadMeta } from '../meta/meta-store.ts';
import {
  copyLog,
  copyLogBefore,
  pinImage,
  readExtract,
  readPiece,
  type ImageSource,
} from '../image/read-image.ts';
import { Seed, type SeedServices } from '../image/seed.ts';
import type { Vnode } from '../vnode.ts';
import type { EngineHandlers } from './engine-calls.ts';
import { initialMembers } from './initial-members.ts';
import type { Scheduler } from './port.ts';
import type { VnodeDisks } from './vnode-disks.ts';
import { installSeed, seedFolder, vnodeFolder, type VnodePlace } from './vnode-folder.ts';

/** How often a waiting operation polls its vnode. */
const POLL_MS = 2;
/**
 * A seed (a new vnode that is being built from a copy of another) is removed if it gets no call for
 * this long, since the mnode leader that started it must be gone.
 */
const SEED_IDLE_MS = 600_000;
/** A meta log of this size has about 20,000 tables, and takes some tens of milliseconds to load. */
const LARGE_META_BYTES = 1024 * 1024;

/** The parts of the engine that `EngineImages` uses. */
export interface ImageHost {
  readonly disks: VnodeDisks;
  readonly scheduler: Scheduler;
  readonly files: Omit<SeedServices, 'pause'>;
  dnodeId(): number;
  has(vgId: VgId): boolean;
  /** Throws if the vnode is not open. */
  get(vgId: VgId): Vnode;
  /** Opens a vnode whose folder is in place; throws if that fails. */
  open(config: VnodeConfig, loadedMeta?: MetaLoader): void;
  /**
   * Sends the replication frames that an operation has produced on a vnode, and schedules the
   * background work that it has started.
   */
  touch(vnode: Vnode): void;
}

interface SeedEntry {
  readonly seed: Seed;
  readonly disk: VnodePlace;
  usedAt: number;
}

/**
 * An engine's part of `ImageService`. An image is a copy of a vnode: a snapshot plus the WAL after
 * it. This class reads images of the engine's vnodes, builds seeds from images, and reopens dropped
 * vnodes.
 */
export class EngineImages {
  readonly #host: ImageHost;
  readonly #seeds = new Map<VgId, SeedEntry>();
  #lastLoad: Promise<unknown> = Promise.resolve();

  constructor(host: ImageHost) {
    this.#host = host;
  }

  /** The handlers of `imageCalls`. */
  handlers(): EngineHandlers<keyof ImageService> {
    const host = this.#host;
    return {
      pin: ({ vgId, minVersion, movingUids }) =>
        pinImage(this.#source(vgId), minVersion, movingUids),
      readFile: ({ vgId, ...piece }) => readPiece(this.#source(vgId), piece),
      readExtract: ({ vgId, pinId }) => readExtract(this.#source(vgId), pinId),
      renew: ({ vgId, pinId, logFrom }) => void (host.get(vgId).pins.use(pinId).logFrom = logFrom),
      unpin: ({ vgId, pinId }) => host.get(vgId).pins.release(pinId),
      readLog: ({ vgId, from, after }) => copyLog(this.#source(vgId), from, after),
      holdLog: ({ vgId, reader, from }) => host.get(vgId).log.hold(reader, from),
      logRange: ({ vgId }) => host.get(vgId).log.range,
      readLogBefore: ({ vgId, before }) => copyLogBefore(this.#source(vgId), before),
      prependLog: ({ vgId, bytes }) => {
        const { log } = host.get(vgId);
        log.prepend(bytes);
        return log.range;
      },
      beginSeed: ({ vgId, ...start }) => this.#withinRoom(vgId, () => this.#begin(vgId, start)),
      writeSeed: ({ vgId, file, offset, bytes }) =>
        this.#withinRoom(vgId, () => this.#use(vgId).seed.write(file, offset, bytes)),
      replaySeed: ({ vgId, bytes, flushes }) =>
        this.#withinRoom(vgId, () => this.#use(vgId).seed.replay(bytes, flushes)),
      extendSeed: ({ vgId, ...piece }) => this.#use(vgId).seed.extend(piece),
      digestSeed: ({ vgId, ...selection }) => this.#use(vgId).seed.digest(selection),
      finishSeed: ({ vgId, ...end }) => this.#withinRoom(vgId, () => this.#finish(vgId, end)),
      discardSeed: ({ vgId }) => this.#discard(vgId),
      attach: ({ config }) => this.#attach(config),
      purge: ({ vgId }) => host.disks.purge(vgId),
      verify: ({ vgId, restarts }) => {
        const vnode = host.get(vgId);
        const report = vnode.healer.verify(restarts);
        host.touch(vnode);
        return report;
      },
    };
  }

  /** Removes the seeds that have been idle for `SEED_IDLE_MS` at `now` (monotonic ms). */
  expire(now: number): void {
    for (const [vgId, { usedAt }] of this.#seeds)
      if (now - usedAt >= SEED_IDLE_MS) this.#discard(vgId);
  }

  #source(vgId: VgId): ImageSource {
    const host = this.#host;
    return {
      vnode: () => host.get(vgId),
      wait: () => {
        host.touch(host.get(vgId));
        return new Promise((resolve) => void host.scheduler.later(POLL_MS, resolve));
      },
      pause: () => this.#pause(),
    };
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#host.scheduler.soon(resolve));
  }

  /** Runs a step that writes to a seed. A seed without room is removed at once, since writes may need its space. */
  async #withinRoom<T>(vgId: VgId, step: () => T | Promise<T>): Promise<T> {
    try {
      return await step();
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      this.#discard(vgId);
      throw new TaosError(ErrorCode.VND_NO_DISKSPACE, undefined, {
        detail: `no room for the copy: ${error.message}; free some space, or add a disk or a dnode`,
      });
    }
  }

  #begin(vgId: VgId, start: SeedStart): void {
    const host = this.#host;
    this.#discard(vgId);
    const services = { ...host.files, pause: () => this.#pause() };
    const disk = host.disks.forSeed(vgId);
    const seed = new Seed(services, seedFolder(disk, vgId), start);
    this.#seeds.set(vgId, { seed, disk, usedAt: host.files.clock.monotonic() });
    seed.reserve(start.expectedBytes ?? 0);
  }

  #use(vgId: VgId): SeedEntry {
    const entry = this.#seeds.get(vgId);
    if (entry === undefined)
      throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
        detail: `the unfinished vnode of vgroup ${vgId} was removed, as after a restart`,
      });
    entry.usedAt = this.#host.files.clock.monotonic();
    return entry;
  }

  async #finish(vgId: VgId, end: SeedEnd): Promise<FinishedSeed> {
    const host = this.#host;
    const { seed, disk } = this.#use(vgId);
    const { loadedMeta, ...finished } = await seed.finish(end);
    const first = initialMembers(end.config, 0, host.dnodeId());
    installSeed(disk, seed.folder, end.config, { ...first, filesVersion: finished.version });
    this.#seeds.delete(vgId);
    host.open(end.config, loadedMeta);
    return finished;
  }

  #discard(vgId: VgId): void {
    const entry = this.#seeds.get(vgId);
    this.#seeds.delete(vgId);
    entry?.seed.discard();
  }

  async #attach(config: VnodeConfig): Promise<boolean> {
    const host = this.#host;
    const { vgId } = config;
    if (host.has(vgId)) return true;
    if (!host.disks.attach(config)) return false;
    const folder = `${vnodeFolder(host.disks.of(vgId), vgId)}/meta`;
    const isLarge = (host.files.fs.ownBytes?.(folder) ?? 0) > LARGE_META_BYTES;
    host.open(config, isLarge ? await this.#loadInTurn(folder) : undefined);
    return true;
  }

  /** An undrop attaches all its vnodes at once. Each load begins with a long read, so they take turns. */
  async #loadInTurn(folder: string): Promise<MetaLoader | undefined> {
    const loading = this.#lastLoad.then(() => this.#loadTables(folder));
    this.#lastLoad = Promise.allSettled([loading]);
    return loading;
  }

  /** Loads the tables of a vnode in steps, so that the engine's other vnodes go on taking writes. */
  async #loadTables(folder: string): Promise<MetaLoader | undefined> {
    const { files } = this.#host;
    try {
      const steps = loadMeta(files.fs, folder, files);
      for (;;) {
        await this.#pause();
        const step = steps.next();
        if (step.done === true) return step.value;
      }
    } catch (error) {
      if (!(error instanceof CorruptionError) && !isUnreadable(error)) throw error;
      // Opening the vnode meets the same damage, and heals or reports it.
      return undefined;
    }
  }
}
