/**
 * The vnodes of one engine, and why those that are not open are not: every call to such a one answers that, the others
 * serve.
 *
 * What is damaged stays closed until it is repaired, or the mnode has another copy made. What the disk did not let open (no
 * descriptor was left, no space, an I/O error) is tried again: nobody else may have what is in it.
 */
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

/** How long the disk is left alone after it refused, ms: an attempt may read a long log. */
const RETRY_MS = 10_000;

/** What the slots stand on. */
export interface SlotServices {
  readonly disks: VnodeDisks;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Opens the vnode in a folder; throws why that is not possible. */
  readonly open: (folder: string, config: VnodeConfig) => Vnode;
}

interface Slot {
  readonly vnode: Vnode | undefined;
  /** Why there is no vnode. */
  readonly error: unknown;
}

/** See the head of this file. */
export class VnodeSlots {
  readonly #services: SlotServices;
  readonly #slots = new Map<VgId, Slot>();
  #retryAt = Infinity;

  constructor(services: SlotServices) {
    this.#services = services;
  }

  /** Opens a vnode; returns why that is not possible, or undefined. */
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

  /** Takes a vnode out of service; returns why. */
  quarantine(vgId: VgId, error: unknown): unknown {
    const why = error instanceof Error ? error.message : String(error);
    this.#services.logger.error('VND', `vgId:${vgId}, not opened and out of service: ${why}`);
    this.#slots.set(vgId, { vnode: undefined, error });
    return error;
  }

  /**
   * Opens a vnode that is quarantined for its config.json with the mnode's configuration; its term, vote and log are intact. Returns
   * false if it is not such a vnode. Throws what the disk throws.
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
      // An earlier attempt may have failed after the rename.
      if (readConfig(place.fs, folder, config.vgId) instanceof CorruptionError) return false;
      writeConfig(place, config);
    }
    this.open(config);
    return true;
  }

  /** Tries those again that the disk refused, if it is time; whether one is open now. */
  retry(): boolean {
    if (this.#services.clock.monotonic() < this.#retryAt) return false;
    return this.openClosed();
  }

  /** Opens all that are closed and not damaged; whether there was one. */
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

  /** The vnode, if it is open. */
  find(vgId: VgId): Vnode | undefined {
    return this.#slots.get(vgId)?.vnode;
  }

  /** The vnode; throws why it is not open. */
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

  /** Those that are open. */
  *vnodes(): Generator<Vnode> {
    for (const { vnode } of this.#slots.values()) if (vnode !== undefined) yield vnode;
  }
}
