import {
  CorruptionError,
  ErrorCode,
  TaosError,
  type Clock,
  type Logger,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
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
  readonly open: (folder: string, config: VnodeConfig) => Vnode;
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
 */
export class VnodeSlots {
  readonly #services: SlotServices;
  readonly #slots = new Map<VgId, Slot>();
  #retryAt = Infinity;

  constructor(services: SlotServices) {
    this.#services = services;
  }

  /** Opens a vnode. Returns the error, or undefined on success. */
  open(config: VnodeConfig): unknown {
    const { disks, open } = this.#services;
    const { vgId } = config;
    try {
      const folder = vnodeFolder(disks.of(vgId), vgId);
      this.#slots.set(vgId, { vnode: open(folder, config), error: undefined });
      return undefined;
    } catch (error) {
      if (!(error instanceof CorruptionError)) this.#retryLater();
      return this.quarantine(vgId, error);
    }
  }

  /** Takes a vnode out of service and returns `error`. */
  quarantine(vgId: VgId, error: unknown): unknown {
    const why = error instanceof Error ? error.message : String(error);
    this.#services.logger.error('VND', `vgId:${vgId}, not opened and out of service: ${why}`);
    this.#slots.set(vgId, { vnode: undefined, error });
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

  #retryLater(): void {
    this.#retryAt = this.#services.clock.monotonic() + RETRY_MS;
  }

  has(vgId: VgId): boolean {
    return this.#slots.has(vgId);
  }

  /** Returns the vnode if it is open. */
  find(vgId: VgId): Vnode | undefined {
    return this.#slots.get(vgId)?.vnode;
  }

  /** Returns the vnode, or throws the reason why it is not open. */
  get(vgId: VgId): Vnode {
    const slot = this.#slots.get(vgId);
    if (slot?.vnode !== undefined) return slot.vnode;
    if (slot !== undefined) throw slot.error;
    throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID, undefined, {
      detail: `this dnode has no vnode of vgroup ${vgId}`,
    });
  }

  delete(vgId: VgId): void {
    this.#slots.delete(vgId);
  }

  clear(): void {
    this.#slots.clear();
  }

  /** Iterates over the open vnodes. */
  *vnodes(): Generator<Vnode> {
    for (const { vnode } of this.#slots.values()) if (vnode !== undefined) yield vnode;
  }
}
