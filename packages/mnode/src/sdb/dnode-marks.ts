/** Reads and changes what placement remembers about each dnode. */
import type { DnodeMarks, SdbRecord } from '@tdnode/contracts';
import type { SdbState } from './state.ts';

const UNMARKED: DnodeMarks = { zone: '', isDrained: false, downMs: 0, leads: [] };

export function marksOf(state: SdbState, dnodeId: number): DnodeMarks {
  return state.dnodeMarks.get(dnodeId) ?? UNMARKED;
}

/** Returns the record that changes some marks. */
export function markDnode(state: SdbState, id: number, change: Partial<DnodeMarks>): SdbRecord {
  return { kind: 'markDnode', id, marks: { ...marksOf(state, id), ...change } };
}

/** Returns the lookup of a dnode's zone. */
export function zonesOf(state: SdbState): (dnodeId: number) => string {
  return (dnodeId) => marksOf(state, dnodeId).zone;
}

/** Returns whether any dnode has a zone. */
export function hasZones({ dnodeMarks }: SdbState): boolean {
  for (const { zone } of dnodeMarks.values()) if (zone !== '') return true;
  return false;
}
