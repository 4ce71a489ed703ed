import type { SdbRecord } from '@tdnode/contracts';
import type { Context } from '../context.ts';

/**
 * Returns the record for a reversible drop of a table or supertable or, without `table`, of the
 * database. Returns undefined if `dropGrace` is 0, which makes drops irreversible.
 */
export function softDropRecord(
  context: Context,
  db: string,
  table?: { readonly name: string; readonly uid: number },
): SdbRecord | undefined {
  const { config, clock, sdb } = context;
  if (config.dropGraceMs === 0) return undefined;
  const { name = '', uid: id = sdb.version + 1 } = table ?? {};
  return { kind: 'softDrop', db, id, name, droppedAt: clock.now() };
}
