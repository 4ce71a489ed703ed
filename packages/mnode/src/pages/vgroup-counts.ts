import { REMOVED, type Page } from './page.ts';
import { LEFT_OUT } from './table-groups.ts';

/** A power of two, and more than the vgroups that most databases have. */
const SLOTS = 1024;

/**
 * Counts tables by vgroup. A lookup in a `Map` for each of ten million tables would be a long pause,
 * so each vgroup counts in a slot of an array, and the map is used only when two share a slot.
 */
export class VgroupCounts {
  /** No vgroup has the id 0. */
  readonly #vgIds = new Int32Array(SLOTS);
  readonly #counts = new Int32Array(SLOTS);
  readonly #totals = new Map<number, number>();

  /** `supertableUids` is that of a `TableList`. */
  addPage({ rows, groups, vgIds }: Page, supertableUids: Float64Array): void {
    const owners = this.#vgIds;
    const counts = this.#counts;
    for (let row = 0; row < rows; row++) {
      const group = groups[row]!;
      if (group === REMOVED || supertableUids[group] === LEFT_OUT) continue;
      const vgId = vgIds[row]!;
      const slot = vgId & (SLOTS - 1);
      if (owners[slot] !== vgId) this.#takeSlot(slot, vgId);
      counts[slot]!++;
    }
  }

  /** By vgroup, in the order of their first tables. */
  totals(): Map<number, number> {
    for (const vgId of this.#totals.keys()) this.#emptySlot(vgId & (SLOTS - 1));
    return this.#totals;
  }

  #takeSlot(slot: number, vgId: number): void {
    this.#emptySlot(slot);
    this.#vgIds[slot] = vgId;
    if (!this.#totals.has(vgId)) this.#totals.set(vgId, 0);
  }

  #emptySlot(slot: number): void {
    const vgId = this.#vgIds[slot]!;
    const count = this.#counts[slot]!;
    if (count > 0) this.#totals.set(vgId, this.#totals.get(vgId)! + count);
    this.#counts[slot] = 0;
  }
}
