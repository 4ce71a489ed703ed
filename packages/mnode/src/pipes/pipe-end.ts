import { createHash } from 'node:crypto';
import type { PipeEnd } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import { sizeOf } from '../expiry/database-size.ts';
import { userSupertables, type DbState } from '../sdb/db-state.ts';
import { pipesOf } from './removals.ts';

/** A cut leaves more than this fraction of the limit. So a smaller database has gained room since its last cut. */
const FULL_SHARE = 0.8;

/** Describes a database as the target of a pipe. If it has room again, it wants the rows before its cut too. */
export function targetEndOf(context: Context, db: DbState): PipeEnd {
  const { keptFromMs, ...end } = endOf(context, db);
  const { bytes, unknownVgIds } = sizeOf(context, db);
  const { maxSize } = db.options;
  const isFull = maxSize !== undefined && (bytes > maxSize * FULL_SHARE || unknownVgIds.length > 0);
  return isFull && keptFromMs !== undefined ? { ...end, keptFromMs } : end;
}

/** Describes a database as the source of a pipe. */
export function endOf(context: Context, db: DbState): PipeEnd {
  const hash = createHash('sha256').update(`${stateOf(context).clusterId} ${db.name}`);
  const keptFromMs = db.sizeCut?.keptFromMs ?? -Infinity;
  return {
    id: hash.digest().readUIntBE(0, 6) || 1,
    options: db.options,
    keeps: userSupertables(db).flatMap(({ name, keep }) =>
      keep === undefined ? [] : [{ name, days: keep }],
    ),
    pipesCreated: pipesOf(db).map(({ created }) => created),
    ...(keptFromMs > -Infinity && { keptFromMs }),
  };
}
