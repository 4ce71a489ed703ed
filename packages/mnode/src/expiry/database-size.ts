/** The size of a database, and the grace period of a `max_size` that is set below it. */
import { exactSize, roundedSize, type DbOptions } from '@tdnode/common';
import type { SdbRecord, SizeCut } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import { leaderOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/** Long enough to read the warning, and to correct a wrong unit. */
const GRACE_MS = 5 * 60_000;

export const NO_CUT: SizeCut = { keptFromMs: -Infinity, graceUntilMs: 0 };

/** The bytes of one replica of each vgroup, as its leader has last reported them. */
export interface DatabaseSize {
  readonly bytes: number;
  /** The vgroups that are left out, because they have no leader that reports a size. */
  readonly unknownVgIds: readonly number[];
}

export function sizeOf({ cluster }: Context, db: DbState): DatabaseSize {
  let bytes = 0;
  const unknownVgIds: number[] = [];
  for (const vgroup of db.vgroups) {
    const sizeBytes = leaderOf(cluster, vgroup)?.report.space?.sizeBytes;
    if (sizeBytes === undefined) unknownVgIds.push(vgroup.vgId);
    else bytes += sizeBytes;
  }
  return { bytes, unknownVgIds };
}

/** The ms for which the limit still removes nothing. */
export function graceLeftMs({ clock }: Context, { sizeCut = NO_CUT }: DbState): number {
  const leftMs = sizeCut.graceUntilMs - clock.now();
  // More than `GRACE_MS` can only be left if a clock was wrong. Such a grace period is ignored, or
  // the database would grow unchecked until it ends.
  return leftMs > 0 && leftMs <= GRACE_MS ? leftMs : 0;
}

/** Returns the record that `alter database` needs in order to give a database these options. */
export function graceRecords(context: Context, db: DbState, { maxSize }: DbOptions): SdbRecord[] {
  if (maxSize === db.options.maxSize) return [];
  const { bytes, unknownVgIds } = sizeOf(context, db);
  const mayRemove = maxSize !== undefined && (bytes > maxSize || unknownVgIds.length > 0);
  if (!mayRemove && graceLeftMs(context, db) === 0) return [];
  const graceMs = Math.min(GRACE_MS, context.config.dropGraceMs);
  const graceUntilMs = mayRemove ? context.clock.now() + graceMs : 0;
  return [{ kind: 'setSizeCut', db: db.name, cut: { ...(db.sizeCut ?? NO_CUT), graceUntilMs } }];
}

/** A database as it was before `alter database`. */
export interface EarlierSize {
  readonly maxSize: number | undefined;
  readonly bytes: number;
}

/** Call it before the statement, and give the result to `sizeWarning`. */
export function earlierSize(context: Context, name: string): EarlierSize | undefined {
  const db = stateOf(context).dbs.get(name);
  return db && { maxSize: db.options.maxSize, bytes: sizeOf(context, db).bytes };
}

/**
 * The warning for a new limit that removes rows. It goes by the earlier size, because under a small
 * limit the vnodes count little of their unflushed rows until they have flushed them.
 */
export function sizeWarning(
  context: Context,
  name: string,
  before: EarlierSize,
): string | undefined {
  // The database may have been dropped while the statement was being committed.
  const db = stateOf(context).dbs.get(name);
  const maxSize = db?.options.maxSize;
  if (db === undefined || maxSize === undefined || maxSize === before.maxSize) return undefined;
  const { bytes } = before;
  if (bytes <= maxSize) return undefined;
  const effect = `database ${name} takes ${roundedSize(bytes)}, so max_size ${exactSize(maxSize)} removes its oldest rows`;
  const graceSeconds = Math.ceil(graceLeftMs(context, db) / 1000);
  if (graceSeconds === 0) return `${effect} now`;
  const former = before.maxSize === undefined ? 0 : exactSize(before.maxSize);
  return `${effect} in ${graceSeconds} s, or at once if a disk is short of space; to keep them, run: alter database ${printName(name)} max_size ${former}`;
}
