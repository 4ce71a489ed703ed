/** Whether a drop can be undone, and its record if so. */
import type { SdbRecord } from '@tdnode/contracts';
import type { Context } from '../context.ts';

/** The record that drops a table or supertable, or without one the database. Undefined: drops are final. */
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
