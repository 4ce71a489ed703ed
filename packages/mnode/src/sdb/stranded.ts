/** Which dropped databases would lose their data with a dnode that leaves. Pure. */
import type { Dropped } from '@tdnode/contracts';
import { CARRIER, carrierName } from './carrier-records.ts';
import type { DbState, VgroupState } from './db-state.ts';
import { recordsOf } from './dropped.ts';
import { scratchDatabase } from './scratch.ts';
import type { SdbState } from './state.ts';

/** A database's name for operators, who know a carrier by the name that it was dropped under. */
export function shownNameOf({ dropped }: SdbState, { name }: DbState): string {
  if (!name.startsWith(CARRIER)) return name;
  const entry = dropped.get(Number(name.slice(CARRIER.length)));
  return entry === undefined ? name : `${entry.name} (dropped)`;
}

/** The databases that users see. */
export function shownDatabases({ dbs }: SdbState): DbState[] {
  return [...dbs.values()].filter(({ name }) => !name.startsWith(CARRIER));
}

/** Whether a closed vgroup has a majority of its replicas only with dnodes that leave, one being `dnodeId`. */
export function isStranded(
  { dnodes }: SdbState,
  { replicas, hasBegun }: VgroupState,
  dnodeId: number,
): boolean {
  const present = replicas.filter((id) => dnodes.has(id));
  const staying = present.filter((id) => id !== dnodeId && !dnodes.get(id)!.isDropping);
  const isMajority = ({ length }: readonly number[]): boolean => length * 2 > replicas.length;
  return hasBegun && present.includes(dnodeId) && isMajority(present) && !isMajority(staying);
}

/** The dropped databases that must be opened and moved before a dnode can leave. */
export function strandedOn(state: SdbState, dnodeId: number): Dropped[] {
  return [...state.dropped.values()].filter((entry) => {
    if (state.dbs.has(carrierName(entry))) return false;
    const records = recordsOf(entry, entry.name).filter(({ kind }) => kind !== 'setGrants');
    return scratchDatabase(records).vgroups.some((vgroup) => isStranded(state, vgroup, dnodeId));
  });
}
