/** Stored statements that reach the planner before the mnode has migrated their names of pivot columns. */
import type { LookedUp } from '@tdnode/contracts';
import { hasCutPivotNames, withCurrentPivotNames, type StoredCatalog } from '@tdnode/query';
import type { StoredText } from '@tdnode/sql';

interface View extends StoredText {
  readonly db: string;
  readonly name: string;
}

type Lookups = readonly { readonly found: LookedUp | undefined }[];

/**
 * For an upgrade during which release 0.7.0 still leads. Returns all views of a select under the
 * same keys, or undefined if none needs to change.
 */
export function migratedViews<V extends View>(
  views: ReadonlyMap<string, V>,
  lookups: Lookups,
): Map<string, V> | undefined {
  const all = [...views.values()];
  if (!all.some(hasCutPivotNames)) return undefined;
  const catalog = catalogOf(all, lookups);
  const migrated = new Map<string, V>();
  for (const [key, view] of views)
    migrated.set(key, { ...view, sql: withCurrentPivotNames(view, catalog) });
  return migrated;
}

/** For an alert rule from a dump, which is planned before it is stored. */
export function migratedText(
  stored: StoredText,
  { views, byDatabase }: { readonly views: readonly View[]; readonly byDatabase: Lookups },
): string {
  return withCurrentPivotNames(stored, catalogOf(views, byDatabase));
}

function catalogOf(views: readonly View[], lookups: Lookups): StoredCatalog {
  const tables = lookups.flatMap(({ found }) => found?.tables ?? []);
  return {
    view: (db, name) => views.find((view) => view.db === db && view.name === name),
    columns(db, name) {
      const table = tables.find((one) => one?.db === db && one.name === name);
      const { columns = [], tags = [] } = table?.schema ?? {};
      return [...columns, ...tags].map((column) => column.name);
    },
  };
}
