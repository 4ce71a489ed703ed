/**
 * `show dropped`: the objects that `undrop` can restore, in the databases that the user may access.
 */
import { shownDatabases } from '../sdb/stranded.ts';
import { mayAccess, isStateTableName, rollupNameOf } from '@tdnode/common';
import type { AdminResult, Dropped, Session } from '@tdnode/contracts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { int, rowsResult, text, time } from './rows.ts';

const COLUMNS = [
  text('kind', 8),
  text('db_name', 64),
  text('name', 192),
  int('tables'),
  time('dropped_time'),
  time('purge_time'),
];

/** One row per dropped object, newest first. */
export function showDropped(context: Context, session: Session): AdminResult {
  const { dropped } = stateOf(context);
  const user = requireUser(context, session.user);
  const all: (Dropped & { readonly db: string })[] = [
    ...Array.from(dropped.values(), (entry) => ({ ...entry, db: entry.name })),
    ...shownDatabases(stateOf(context)).flatMap((db) =>
      Array.from(db.dropped.values(), (entry) => ({ ...entry, db: db.name })),
    ),
  ];
  const { dropGraceMs } = context.config;
  const rows = all
    .filter(({ what, db }) => what !== 'vgroup' && mayAccess(user, { db, right: 'any' }))
    .reverse()
    .sort((a, b) => b.droppedAt - a.droppedAt)
    .map(({ what, db, name, tables, droppedAt: at }) => [
      ...(isStateTableName(name) ? ['tsma', db, rollupNameOf(name)] : [what, db, name]),
      tables,
      at,
      at + dropGraceMs,
    ]);
  return rowsResult(COLUMNS, rows);
}
