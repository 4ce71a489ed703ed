import { createHash } from 'node:crypto';
import type { PipeEnd } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import { userSupertables, type DbState } from '../sdb/db-state.ts';
import { pipesOf } from './removals.ts';

/** Describes a database as the source or target of a pipe. */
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
