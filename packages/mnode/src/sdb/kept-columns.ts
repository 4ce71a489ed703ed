/** The dropped columns whose values vnodes must keep. They follow from a database's undoable changes. */
import type { Column } from '@tdnode/common';
import type { Change, Undoable } from '@tdnode/contracts';
import type { DbState } from './db-state.ts';

/** The column that a change has dropped, if any. A tag's values stay without being listed. */
export function droppedColumnOf({ effect }: Undoable): Column | undefined {
  return effect.kind === 'column' && !effect.isTag ? effect.column : undefined;
}

/** The change that lists a schema's columns among `undoables`. */
export function keepColumnsChange(
  uid: number,
  undoables: Iterable<Undoable>,
): Extract<Change, { kind: 'keepColumns' }> {
  const own = [...undoables].filter(({ schemaUid }) => schemaUid === uid);
  return { kind: 'keepColumns', uid, columns: own.flatMap((one) => droppedColumnOf(one) ?? []) };
}

/** The changes that tell a vnode all such columns. They must follow those that create the schemas. */
export function keptColumnChanges({ undoables }: DbState): Change[] {
  const drops = [...undoables.values()].filter((one) => droppedColumnOf(one) !== undefined);
  const uids = new Set(drops.map(({ schemaUid }) => schemaUid));
  return Array.from(uids, (uid) => keepColumnsChange(uid, drops));
}
