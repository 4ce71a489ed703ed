import type { DbState, VgroupState } from './db-state.ts';

/** A vgroup and its database. */
export interface VgroupPlace {
  readonly db: DbState;
  readonly vgroup: VgroupState;
}

/** Returns the dnodes that have a vnode of the vgroup, plus the target of its move. */
export function holdersOf({ replicas, move }: VgroupState): readonly number[] {
  const target = move?.target ?? 0;
  return target === 0 || replicas.includes(target) ? replicas : [...replicas, target];
}

/**
 * Indexes vgroups by id and by dnode, so that the cost of a status report depends on the dnode's
 * vnodes, not the cluster's. It is derived from the databases and maintained by `applyRecord`.
 */
export class VgroupIndex {
  readonly #places = new Map<number, VgroupPlace>();
  readonly #onDnode = new Map<number, Set<VgroupPlace>>();
  readonly #moving = new Set<VgroupPlace>();

  get size(): number {
    return this.#places.size;
  }

  find(vgId: number): VgroupPlace | undefined {
    return this.#places.get(vgId);
  }

  /** Returns the vgroups that have a vnode on a dnode or are moving there. */
  on(dnodeId: number): ReadonlySet<VgroupPlace> {
    return this.#onDnode.get(dnodeId) ?? noVgroups;
  }

  /** Vgroups whose members are changing. */
  get moving(): ReadonlySet<VgroupPlace> {
    return this.#moving;
  }

  add(db: DbState, vgroup: VgroupState): void {
    const place = { db, vgroup };
    this.#places.set(vgroup.vgId, place);
    this.#enter(place);
  }

  drop({ vgId }: VgroupState): void {
    const place = this.#places.get(vgId);
    if (place === undefined) return;
    this.#leave(place);
    this.#places.delete(vgId);
  }

  /** Reindexes a vgroup around `change`, which modifies its replicas or its move. */
  change({ vgId }: VgroupState, change: () => void): void {
    const place = this.#places.get(vgId)!;
    this.#leave(place);
    change();
    this.#enter(place);
  }

  #enter(place: VgroupPlace): void {
    for (const id of holdersOf(place.vgroup)) {
      const vgroups = this.#onDnode.get(id);
      if (vgroups === undefined) this.#onDnode.set(id, new Set([place]));
      else vgroups.add(place);
    }
    if (place.vgroup.move !== undefined) this.#moving.add(place);
  }

  #leave(place: VgroupPlace): void {
    for (const id of holdersOf(place.vgroup)) {
      const vgroups = this.#onDnode.get(id)!;
      vgroups.delete(place);
      if (vgroups.size === 0) this.#onDnode.delete(id);
    }
    this.#moving.delete(place);
  }
}

const noVgroups: ReadonlySet<VgroupPlace> = new Set();
