/** The records that make views follow a rename. They are committed with it. */
import { errorMessageOf, invalidOperation, type TaosError } from '@tdnode/common';
import {
  checkStoredLength,
  type RecordOf,
  type SdbRecord,
  type TableMeta,
  type ViewDefinition,
} from '@tdnode/contracts';
import { parseView, renameStored, type SelectStatement } from '@tdnode/sql';
import type { SdbState } from '../sdb/state.ts';
import { movedView } from '../views/moved-view.ts';

/** Rewrites the views of all databases that name the table. */
export function viewsAfterTableRename(
  state: SdbState,
  table: TableMeta,
  newName: string,
): SdbRecord[] {
  const rename = (db: string, name?: string): string =>
    db === table.db && name === table.name ? newName : (name ?? db);
  return changedViews(state, (view) => ({ ...view, sql: renameStored(view, rename) }));
}

/** Rewrites the database's own views, and those of others that name it. */
export function viewsAfterDatabaseRename(
  state: SdbState,
  name: string,
  newName: string,
): SdbRecord[] {
  const records = changedViews(state, (view) => movedView(view, name, newName));
  return records.map((record) => (record.db === name ? { ...record, db: newName } : record));
}

function changedViews(
  { dbs }: SdbState,
  rewrite: (view: ViewDefinition) => ViewDefinition,
): RecordOf<'putView'>[] {
  const records: RecordOf<'putView'>[] = [];
  for (const { name: db, views } of dbs.values())
    for (const old of views.values()) {
      const view = rewrite(old);
      if (view.sql === old.sql && view.sessionDb === old.sessionDb) continue;
      requireStorable(view);
      requireSameColumns(old, view);
      records.push({ kind: 'putView', db, view });
    }
  return records;
}

function requireStorable({ name, sql }: ViewDefinition): void {
  try {
    checkStoredLength(sql);
  } catch (error) {
    throw cannotFollow(name, errorMessageOf(error));
  }
}

/** A result without an alias is named after its text, which may contain the old name. */
function requireSameColumns(old: ViewDefinition, view: ViewDefinition): void {
  const before = unnamedResults(parseView(old).select, old.sql);
  const after = unnamedResults(parseView(view).select, view.sql);
  if (before.some((text, at) => text !== after[at]))
    throw cannotFollow(view.name, 'a column would change its name; give each expression an alias');
}

function unnamedResults({ branches }: SelectStatement, sql: string): string[] {
  const { items, from } = branches[0]!;
  const own = items.flatMap(({ alias, expression }) => {
    if (alias !== undefined || expression.kind === 'column') return [];
    return expression.kind === 'star' ? [] : sql.slice(expression.start, expression.end);
  });
  return own.concat(
    from.flatMap((item) => (item.kind === 'subquery' ? unnamedResults(item.select, sql) : [])),
  );
}

function cannotFollow(view: string, reason: string): TaosError {
  return invalidOperation(
    `name is used by a view: ${view}`,
    `view ${view} cannot follow: ${reason}`,
  );
}
