/**
 * Which kinds of records a program reads. Dnodes say it behind their version in each report, `2.1.2.0+28`; those from before
 * that say nothing. A new kind is written only when all dnodes of the cluster read it, and from then on who does not is kept out.
 * Pure. Page: docs/operations/upgrade.md.
 */
import { LAST_KIND, kindNumber, type SdbRecord } from './records.ts';

/** What dnodes read that say nothing. */
const BEFORE_IT_WAS_SAID = 27;

/** The version as reports tell it. */
export function toldVersion(version: string): string {
  return `${version}+${LAST_KIND}`;
}

/** The last kind that the sender of this version reads. */
export function lastKindOf(told: string): number {
  const kind = Number(/\+(\d+)$/.exec(told)?.[1]);
  return Number.isNaN(kind) ? BEFORE_IT_WAS_SAID : kind;
}

/** What a dnode has to say that it reads, for this kind. Every dnode of this RPC protocol reads the change queues. */
export function gatedKind(kind: SdbRecord['kind']): number {
  return kind === 'setChanges' || kind === 'trimChanges' ? 0 : kindNumber(kind);
}

/** The newest kind among records that some dnode may not read; 0: all do. */
export function newKindAmong(records: readonly SdbRecord[]): number {
  let newest = 0;
  for (const { kind } of records) newest = Math.max(newest, gatedKind(kind));
  return newest > BEFORE_IT_WAS_SAID ? newest : 0;
}
