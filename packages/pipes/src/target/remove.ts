/** The call `remove`. */
import type { Copy, CopyMatch, RequestOf, SourceTable, TableMeta } from '@tdnode/contracts';
import type { Conflict, targetCalls } from '../protocol/calls.ts';
import { tableOf } from '../protocol/tables.ts';
import { conflictOf, copyOf, sharedConflict, withoutCopy, type Copies } from './copies.ts';
import { SchemaCopy } from './schema-copy.ts';

type Request = RequestOf<typeof targetCalls.remove>;

/** A table that is to be removed from. */
interface Removed {
  readonly table: SourceTable;
  readonly match: CopyMatch | undefined;
  readonly meta: TableMeta;
}

/** Deletes from the copies of some tables, or drops them. Returns the tables that it has left alone. */
export async function remove(copies: Copies, request: Request): Promise<Conflict[]> {
  const { layout, part, uids = [] } = request;
  const { prefix, tag } = copies.sender;
  const tables = request.tables.map((name, i) => tableOf({ name, uid: uids[i] }));
  const matches = await copies.match(layout, tables);
  const { meta: schema } = matches;
  if (matches.schema.kind === 'conflict') return [withoutCopy(layout, matches.schema)];
  if (schema === undefined) return [];
  // Without a record, only the pipe's tag can prove that a table with another schema is a copy.
  const tagAt = schema.schema.tags.findIndex(({ name }) => name === tag?.name);
  if (!('copy' in matches.schema) && tagAt < 0) {
    const state = await new SchemaCopy(copies, layout, matches).compare();
    if (state.kind === 'conflict') return [conflictOf(layout, 'stopped', state.reason)];
  }
  const names = tables.map((table, i) => copies.nameOf(table, matches.tables[i]));
  const found = await copies.find(
    schema,
    names.filter((name) => name !== undefined),
  );
  const conflicts: Conflict[] = [];
  const removed: Removed[] = [];
  for (const [i, table] of tables.entries()) {
    const match = matches.tables[i];
    const own = found.get(names[i] ?? '');
    const shared = sharedConflict(table, match);
    if (shared !== undefined) conflicts.push(shared);
    else if (match?.kind === 'conflict') conflicts.push(withoutCopy(table, match));
    else if (typeof own === 'string') conflicts.push(conflictOf(table, 'stopped', own));
    // A table whose plant tag is NULL was created by a user of the target.
    else if (own !== undefined && own.tags[tagAt] !== null)
      removed.push({ table, match, meta: own.meta });
  }
  if (part.kind === 'rows') {
    const droppedUids = matches.tables.flatMap((match) =>
      match?.kind === 'dropped' ? match.copy.uid : [],
    );
    await copies.tables.deleteRanges(removed.map(({ meta }) => ({ table: meta, ranges: [part] })));
    // At the source, a delete from a supertable also applies to its dropped tables. Do the same to
    // their copies, so that an undrop does not bring the rows back.
    await copies.tables.deleteFromDropped(droppedUids, part);
  } else if (part.kind === 'expired')
    await copies.record(
      [],
      removed.map(({ meta }) => meta.uid),
    );
  else await drop(copies, removed);
  // With a prefix or a tag, other senders share the supertable.
  const isOnlySender = prefix === '' && tag === undefined;
  if (
    part.kind === 'supertable' &&
    isOnlySender &&
    copies.nameOf(layout, matches.schema) !== undefined
  )
    await drop(copies, [{ table: layout, match: matches.schema, meta: schema }]);
  return conflicts;
}

/** The record comes first, or after a failure the drop would count as a user's. */
async function drop(copies: Copies, removed: readonly Removed[]): Promise<void> {
  const recordOf = ({ table, match, meta }: Removed): Copy => ({
    ...(match?.kind === 'copy' ? match.copy : copyOf(meta, table, match)),
    isDropped: true,
  });
  await copies.record(removed.map(recordOf));
  await copies.tables.drop(removed.map(({ meta }) => meta));
}
