/**
 * Which kinds of records a program reads. Dnodes say it behind their version in each report, `2.1.2.0+28`; those from before
 * that say nothing. A new kind is written only when all dnodes of the cluster read it, and from then on who does not is kept out.
 * Pure. Page: docs/operations/upgrade.md.
 */
import { LAST_KIND, kindNumber, type SdbRecord } from './records.ts';

/** What dnodes read that say nothing. */
const BEFORE_IT_WAS_SAID = 27;

/** The version in status reports. It ends with this build's feature level, or with `maxLevel` if that is lower. */
export function toldVersion(version: string, maxLevel = LAST_KIND): string {
  return `${version}+${Math.min(LAST_KIND, maxLevel)}`;
}

/** The last kind that the sender of this version reads. */
export function lastKindOf(told: string): number {
  const kind = Number(/\+(\d+)$/.exec(told)?.[1]);
  return Number.isNaN(kind) ? BEFORE_IT_WAS_SAID : kind;
}

/** What a dnode has to say that it reads, for this record. Every dnode of this RPC protocol reads the change queues. */
export function gatedKind(record: SdbRecord): number {
  if (record.kind === 'setChanges' || record.kind === 'trimChanges') return 0;
  return Math.min(kindNumber(record), LAST_KIND);
}

/** The newest kind among records that some dnode may not read; 0: all do. */
export function newKindAmong(records: readonly SdbRecord[]): number {
  let newest = 0;
  for (const record of records) newest = Math.max(newest, gatedKind(record));
  return newest > BEFORE_IT_WAS_SAID ? newest : 0;
}
