/** The call `remove`. */
import type { RequestOf } from '@tdnode/contracts';
import { announceDelete } from '@tdnode/taosc';
import type { Conflict, targetCalls } from '../protocol/calls.ts';
import type { Copies } from './copies.ts';

/** Deletes from the copies of some tables, or drops them. Returns the tables that it has left alone. */
export async function remove(
  copies: Copies,
  { layout, tables, part }: RequestOf<typeof targetCalls.remove>,
): Promise<Conflict[]> {
  const { name: db, environment } = copies.database;
  const { id: copiedFrom, prefix, tag } = copies.sender;
  const { meta: schema, plan } = await copies.plan(layout);
  if (schema === undefined) return [];
  // Only the pipe's tag can prove that a table with another schema is a copy.
  const tagAt = schema.schema.tags.findIndex(({ name }) => name === tag?.name);
  const isOther = typeof plan === 'string';
  if (isOther && tagAt < 0) return [{ name: layout.name, reason: plan }];
  const { found, conflicts } = await copies.find(schema, tables);
  const metas = [...found.values()].flatMap(({ meta, tags }) =>
    tags[tagAt] === null ? [] : [meta],
  );
  const names = metas.map(({ name }) => name);
  if (part.kind === 'rows') {
    const { from, to } = part;
    const rows = { kind: 'deleteRows', isStable: false, from, to } as const;
    const deletion = { db, schemaUid: schema.uid, tables: names, from, to, copiedFrom };
    await announceDelete(environment, deletion, () =>
      copies.change(metas.map((meta) => [meta, { ...rows, uid: meta.uid }])),
    );
    return conflicts;
  }
  await environment.mnode.feed.dropCopies({ db, names, copiedFrom });
  if (part.kind === 'supertable' && prefix === '' && tag === undefined)
    await environment.mnode.feed.dropCopies({ db, names: [schema.name], copiedFrom });
  return conflicts;
}
