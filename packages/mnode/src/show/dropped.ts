/**
 * `show dropped`: what `undrop` and `undo` can bring back, in the databases that the user may access.
 */
import { shownDatabases } from '../sdb/stranded.ts';
import { mayAccess, isStateTableName, rollupNameOf } from '@tdnode/common';
import type { AdminResult, Dropped, Session, UserState } from '@tdnode/contracts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { currentNames } from '../pipes/current-names.ts';
import type { DbState } from '../sdb/db-state.ts';
import { bigint, int, rowsResult, text, time } from './rows.ts';

const COLUMNS = [
  text('kind', 8),
  text('db_name', 64),
  text('name', 192),
  int('tables'),
  time('dropped_time'),
  time('purge_time'),
  bigint('id'),
  text('user', 24),
  bigint('rows'),
  text('sql', 4000),
];

/** One row. A number that does not apply is NaN. */
interface Listed {
  readonly kind: string;
  readonly db: string;
  readonly name: string;
  readonly tables: number;
  readonly at: number;
  readonly change?: { id: number; user: string; rows: number; sql: string };
}

/** The name of a change that covers several supertables. */
const SEVERAL_TABLES = '*';

const NO_CHANGE = { id: NaN, user: '', rows: NaN, sql: '' };

/** One row per dropped object and per change, newest first. */
export function showDropped(context: Context, session: Session): AdminResult {
  const state = stateOf(context);
  const user = requireUser(context, session.user);
  const all = [
    ...[...state.dropped.values()].flatMap((entry) => listedDrop(entry, entry.name)),
    ...shownDatabases(state).flatMap((db) => [
      ...ownDrops(db).flatMap((entry) => listedDrop(entry, db.name)),
      ...listedChanges(db, user),
    ]),
  ];
  const { dropGraceMs } = context.config;
  const rows = all
    .filter(({ db }) => mayAccess(user, { db, right: 'any' }))
    .reverse()
    .sort((a, b) => b.at - a.at)
    .map(({ kind, db, name, tables, at, change = NO_CHANGE }) => [
      kind,
      db,
      name,
      tables,
      at,
      at + dropGraceMs,
      change.id,
      change.user,
      change.rows,
      change.sql,
    ]);
  return rowsResult(COLUMNS, rows);
}

/**
 * The dropped objects that get a row of their own. The tables of a `drop tables` that can still be
 * undone are left out, because that statement's row stands for them.
 */
function ownDrops({ dropped, undoables }: DbState): Dropped[] {
  return [
    ...dropped.values({ accepts: ({ undoId }) => undoId === undefined || !undoables.has(undoId) }),
  ];
}

function listedDrop({ what, name, tables, droppedAt: at }: Dropped, db: string): Listed[] {
  if (what === 'vgroup') return [];
  if (isStateTableName(name)) return [{ kind: 'tsma', db, name: rollupNameOf(name), tables, at }];
  return [{ kind: what, db, name, tables, at }];
}

function listedChanges(db: DbState, viewer: UserState): Listed[] {
  const changes = [...db.undoables.values()];
  const names = currentNames(
    db,
    changes.map(({ table }) => table),
  );
  // A condition or a new value may reveal the data.
  const mayRead = mayAccess(viewer, { db: db.name, right: 'read' });
  return changes.map(({ id, madeAt: at, table, schemaUid, user, sql, effect, isShared }) => {
    const name = isShared === true ? SEVERAL_TABLES : (names.get(table.uid) ?? table.name);
    const common = { db: db.name, name, at };
    const change = { id, user, rows: NaN, sql: mayRead || user === viewer.name ? sql : '' };
    switch (effect.kind) {
      case 'rows':
        return {
          ...common,
          kind: effect.verb,
          tables: NaN,
          change: { ...change, rows: effect.rows },
        };
      case 'tags':
        return { ...common, kind: 'update', tables: effect.tables.length, change };
      case 'tables':
        return { ...common, kind: 'tables', tables: db.dropped.countOfChange(id), change };
      case 'column': {
        const tables = db.schemaByUid.get(schemaUid)?.tables ?? NaN;
        return { ...common, kind: effect.isTag ? 'tag' : 'column', tables, change };
      }
    }
  });
}
