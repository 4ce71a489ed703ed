import { Level, type DiskHorizon, type StatusReport, type VnodeSpace } from '@tdnode/contracts';
import { isShortOfSpace } from '../balance/score.ts';
import type { Liveness } from '../cluster/liveness.ts';
import type { VgroupState } from '../sdb/db-state.ts';
import { levelInForce, type SdbState } from '../sdb/state.ts';
import { Horizon } from './horizon.ts';
import { keptItemsOf, type ShortDisk } from './kept-items.ts';

/** The horizon of a disk that is not short: nothing is that old. */
const NO_HORIZON = -Infinity;

interface Shortage extends ShortDisk {
  readonly horizon: Horizon;
}

/** Knows which disks are short, and up to which time each gives up what it keeps. See docs/internals/disk-space.md. */
export class Shortages {
  readonly #liveness: Liveness;
  /** By dnode id and disk number. A dnode that reports no accounts has no entry. */
  readonly #byDnode = new Map<number, ReadonlyMap<number, Shortage>>();
  /** By dnode id and folder. */
  readonly #horizons = new Map<string, Horizon>();

  constructor(liveness: Liveness) {
    this.#liveness = liveness;
  }

  /** Returns the horizons for the response, if the dnode takes any. `now` is monotonic. */
  onReport(
    state: SdbState,
    dnodeId: number,
    report: StatusReport,
    now: number,
  ): DiskHorizon[] | undefined {
    const { disks = [], vnodes } = report;
    this.#byDnode.delete(dnodeId);
    if (levelInForce(state) < Level.diskAccounts) return undefined;
    if (disks[0]?.account === undefined) return [];

    const shortages = new Map<number, Shortage>();
    for (const [number, { folder, account, state: health }] of disks.entries()) {
      // A disk that is down would free nothing.
      if (account === undefined || health === 'failed' || health === 'stalled') continue;
      const key = `${dnodeId} ${folder}`;
      if (account.shortfall === 0) {
        this.#horizons.get(key)?.rest();
        continue;
      }
      const spaces = new Map<number, VnodeSpace>();
      for (const { vgId, space } of vnodes) if (space?.disk === number) spaces.set(vgId, space);
      const horizon = this.#horizons.get(key) ?? new Horizon();
      this.#horizons.set(key, horizon);
      const round = {
        shortfall: account.shortfall,
        items: keptItemsOf(state, { account, spaces }),
        isComplete: [...spaces.values()].every(({ holdings }) => holdings !== undefined),
        isFreeing: account.use.garbage > 0 && account.use.inProgress > 0,
      };
      horizon.advance(round, now);
      shortages.set(number, { account, spaces, horizon });
    }
    this.#byDnode.set(dnodeId, shortages);
    // Otherwise newer WAL could end the shortage before an older change is purged.
    return Array.from(shortages, ([disk, { horizon }]) => ({
      disk,
      time: Math.min(horizon.time, horizon.purgedTo),
    }));
  }

  /** Runs the mnode's purges, and then lets the dnodes follow. They must even if the purges fail. */
  async purging(purge: () => Promise<void>): Promise<void> {
    const times = Array.from(this.#horizons.values(), (one) => [one, one.time] as const);
    try {
      await purge();
    } finally {
      for (const [horizon, time] of times) horizon.purgedTo = Math.min(time, horizon.time);
    }
  }

  /** Whether any disk of a dnode is short. */
  has(dnodeId: number): boolean {
    return this.#horizonWhere(dnodeId, () => true) > NO_HORIZON;
  }

  /** Returns the horizon of the disk that holds an open vnode. */
  ofVnode(dnodeId: number, vgId: number): number {
    return this.#horizonWhere(dnodeId, ({ spaces }) => spaces.has(vgId));
  }

  /** Returns the latest horizon of a vgroup's replicas. */
  ofVgroup({ vgId, replicas }: VgroupState): number {
    return Math.max(...replicas.map((id) => this.ofVnode(id, vgId)));
  }

  /** Returns the horizon of the disk that has a vnode in vnode_bak/, or that has deleted it. */
  ofClosed(dnodeId: number, vgId: number): number {
    const { disks } = this.#liveness.of(dnodeId);
    const holder = disks.find(({ account }) => account?.closed.some((one) => one.vgId === vgId));
    return this.#horizonWhere(dnodeId, ({ account }) => (holder?.account ?? account) === account);
  }

  #horizonWhere(dnodeId: number, isConcerned: (shortage: Shortage) => boolean): number {
    if (!this.#liveness.isOnline(dnodeId)) return NO_HORIZON;
    const shortages = this.#byDnode.get(dnodeId);
    // An earlier release says that it is short of space, but not by how much.
    if (shortages === undefined)
      return isShortOfSpace(this.#liveness.of(dnodeId)) ? Infinity : NO_HORIZON;
    const concerned = [...shortages.values()].filter(isConcerned);
    return Math.max(NO_HORIZON, ...concerned.map(({ horizon }) => horizon.time));
  }
}
