/** The call `remove`. */
import type { RequestOf } from '@tdnode/contracts';
import type { Conflict, targetCalls } from '../protocol/calls.ts';
import type { Copies } from './copies.ts';

/** Deletes from the copies of some tables, or drops them. Returns the tables that it has left alone. */
export async function remove(
  copies: Copies,
  { layout, tables, part }: RequestOf<typeof targetCalls.remove>,
): Promise<Conflict[]> {
  const { prefix, tag } = copies.sender;
  const state = await copies.compare(layout);
  const schema = state.meta;
  if (schema === undefined) return [];
  // Only the pipe's tag can prove that a table with another schema is a copy.
  const tagAt = schema.schema.tags.findIndex(({ name }) => name === tag?.name);
  if (state.kind === 'conflict' && tagAt < 0) return [{ name: layout.name, reason: state.reason }];
  const { found, conflicts } = await copies.find(schema, tables);
  const metas = [...found.values()].flatMap(({ meta, tags }) =>
    tags[tagAt] === null ? [] : [meta],
  );
  if (part.kind === 'rows')
    await copies.tables.deleteRanges(metas.map((table) => ({ table, ranges: [part] })));
  else await copies.tables.drop(metas);
  // With a prefix or a tag, other senders share the supertable.
  if (part.kind === 'supertable' && prefix === '' && tag === undefined)
    await copies.tables.drop([schema]);
  return conflicts;
}
