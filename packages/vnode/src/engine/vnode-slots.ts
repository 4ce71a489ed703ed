import {
  CorruptionError,
  ErrorCode,
  TaosError,
  reportIfBug,
  type Clock,
  type Logger,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import type { MetaLoader } from '../meta/meta-loader.ts';
import type { Vnode } from '../vnode.ts';
import type { VnodeDisks } from './vnode-disks.ts';
import { CONFIG, readConfig, restoreConfig, vnodeFolder, writeConfig } from './vnode-folder.ts';

/** Delay before retrying a vnode that failed to open. An attempt may read a long WAL. */
const RETRY_MS = 10_000;

/** Dependencies of `VnodeSlots`. */
export interface SlotServices {
  readonly disks: VnodeDisks;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Opens the vnode in a folder, or throws. */
  readonly open: (folder: string, config: VnodeConfig, loadedMeta?: MetaLoader) => Vnode;
  /** Called when an open vnode is removed or replaced. */
  readonly onRemoved: (vnode: Vnode) => void;
}

interface Slot {
  readonly vnode: Vnode | undefined;
  /** Why the vnode is not open. */
  readonly error: unknown;
}

/**
 * The vnodes of one engine, each in a slot that holds either the open vnode or an error. A vnode
 * that failed to open is quarantined: it keeps its slot, and every call to it throws the error.
 *
 * A corrupt vnode stays closed until it is repaired or the mnode rebuilds it. Other failures (no
 * file descriptors, no space, an I/O error) are retried, since the vnode may have the only copy of
 * its data.
 *
 * Every method but `peek` that returns a vnode marks it as active, since its caller may change it. The engine
 * examines only active vnodes after a request, so that the others add nothing to its cost.
 */
export class VnodeSlots {
  readonly #services: SlotServices;
  readonly #slots = new Map<VgId, Slot>();
  #active = new Set<Vnode>();
  #retryAt = Infinity;

  constructor(services: SlotServices) {
    this.#services = services;
  }

  /** Opens a vnode. Returns the error, or undefined on success. */
  open(config: VnodeConfig, loadedMeta?: MetaLoader): unknown {
    const { disks, open } = this.#services;
    const { vgId } = config;
    try {
      const folder = vnodeFolder(disks.of(vgId), vgId);
      this.#set(vgId, { vnode: open(folder, config, loadedMeta), error: undefined });
      return undefined;
    } catch (error) {
      if (!(error instanceof CorruptionError)) this.#retryLater();
      return this.quarantine(vgId, error);
    }
  }

  /** Takes a vnode out of service and returns `error`. */
  quarantine(vgId: VgId, error: unknown): unknown {
    reportIfBug(error);
    const why = error instanceof Error ? error.message : String(error);
    this.#services.logger.error('VND', `vgId:${vgId}, not opened and out of service: ${why}`);
    this.#set(vgId, { vnode: undefined, error });
    return error;
  }

  /**
   * Reopens a vnode that is quarantined because of its config.json, using the mnode's
   * configuration; its term, vote and WAL are intact. Returns false for any other vnode. Throws on
   * I/O errors.
   */
  restoreConfig(config: VnodeConfig): boolean {
    const { disks, logger } = this.#services;
    const [place, ...more] = disks.holders(config.vgId);
    if (place === undefined || more.length > 0) return false;
    const folder = vnodeFolder(place, config.vgId);
    const error = this.#slots.get(config.vgId)?.error;
    if (!(error instanceof CorruptionError) || error.file !== `${folder}/${CONFIG}`) return false;
    if (restoreConfig(place.fs, folder, config)) {
      logger.warn('VND', `vgId:${config.vgId}, ${CONFIG} was rewritten from the mnode's metadata`);
    } else {
      // The file is readable, so an earlier attempt may have failed after renaming the new file
      // into place. Write it again, unless it belongs to another vgroup.
      if (readConfig(place.fs, folder, config.vgId) instanceof CorruptionError) return false;
      writeConfig(place, config);
    }
    this.open(config);
    return true;
  }

  /** Calls `openClosed` if the retry delay has passed. Returns whether a vnode was opened. */
  retry(): boolean {
    if (this.#services.clock.monotonic() < this.#retryAt) return false;
    return this.openClosed();
  }

  /** Tries to open all vnodes that are closed and not corrupt. Returns whether any was opened. */
  openClosed(): boolean {
    this.#retryAt = Infinity;
    let isAnyOpen = false;
    for (const [vgId, { error }] of this.#slots) {
      if (error === undefined || error instanceof CorruptionError) continue;
      const [place] = this.#services.disks.holders(vgId);
      const config = place && readConfig(place.fs, vnodeFolder(place, vgId), vgId);
      if (config === undefined || config instanceof CorruptionError) this.#retryLater();
      else if (this.open(config) === undefined) isAnyOpen = true;
    }
    return isAnyOpen;
  }

  #set(vgId: VgId, slot: Slot): void {
    this.#forget(vgId);
    this.#slots.set(vgId, slot);
    if (slot.vnode !== undefined) this.#active.add(slot.vnode);
  }

  #forget(vgId: VgId): void {
    const vnode = this.#slots.get(vgId)?.vnode;
    if (vnode === undefined) return;
    this.#active.delete(vnode);
    this.#services.onRemoved(vnode);
  }

  #retryLater(): void {
    this.#retryAt = this.#services.clock.monotonic() + RETRY_MS;
  }

  has(vgId: VgId): boolean {
    return this.#slots.has(vgId);
  }

  /** Includes those of quarantined vnodes. */
  get vgIds(): Iterable<VgId> {
    return this.#slots.keys();
  }

  /** Like `find`, for a caller that does not change the vnode. */
  peek(vgId: VgId): Vnode | undefined {
    return this.#slots.get(vgId)?.vnode;
  }

  /** Returns the vnode if it is open. */
  find(vgId: VgId): Vnode | undefined {
    const vnode = this.peek(vgId);
    if (vnode !== undefined) this.#active.add(vnode);
    return vnode;
  }

  /** Returns the vnode, or throws the reason why it is not open. */
  get(vgId: VgId): Vnode {
    const vnode = this.find(vgId);
    if (vnode !== undefined) return vnode;
    const slot = this.#slots.get(vgId);
    if (slot !== undefined) throw slot.error;
    throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID, undefined, {
      detail: `this dnode has no vnode of vgroup ${vgId}`,
    });
  }

  delete(vgId: VgId): void {
    this.#forget(vgId);
    this.#slots.delete(vgId);
  }

  clear(): void {
    for (const vgId of this.#slots.keys()) this.delete(vgId);
  }

  /** Returns all open vnodes. For rare events and the periodic tick, not for requests. */
  all(): Vnode[] {
    return Array.from(this.#slots.keys(), (vgId) => this.find(vgId)).filter(
      (vnode) => vnode !== undefined,
    );
  }

  /** Marks a vnode that was changed through a reference from an earlier iteration. */
  markActive(vgId: VgId): void {
    this.find(vgId);
  }

  /** The vnodes that may have changed since the last `takeActive`. */
  get active(): ReadonlySet<Vnode> {
    return this.#active;
  }

  /** Returns `active`, and makes all vnodes inactive. */
  takeActive(): ReadonlySet<Vnode> {
    const active = this.#active;
    this.#active = new Set();
    return active;
  }
}
