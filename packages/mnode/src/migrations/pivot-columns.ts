import type { SdbRecord } from '@tdnode/contracts';
import { hasCutPivotNames, withCurrentPivotNames, type StoredCatalog } from '@tdnode/query';
import type { StoredText } from '@tdnode/sql';
import type { SdbState } from '../sdb/state.ts';
import { objectNamed } from '../sdb/table-grants.ts';
import { unlessInvalid } from './unless-invalid.ts';

/** Rewrites the statements that name a pivot's column as release 0.6.0 did. Only views and alert rules can. */
export function renamePivotColumns({ dbs }: SdbState): SdbRecord[] {
  const all = [...dbs.values()];
  const texts = all.flatMap(({ views, alerts }) => [...views.values(), ...alerts.values()]);
  if (!texts.some((text) => unlessInvalid(() => hasCutPivotNames(text)))) return [];
  const catalog = catalogOf(dbs);
  const current = (stored: StoredText): string =>
    unlessInvalid(() => withCurrentPivotNames(stored, catalog)) ?? stored.sql;
  const records: SdbRecord[] = [];
  for (const { name: db, views, alerts } of all) {
    for (const view of views.values()) {
      const sql = current(view);
      if (sql !== view.sql) records.push({ kind: 'putView', db, view: { ...view, sql } });
    }
    for (const rule of alerts.values()) {
      const sql = current(rule);
      if (sql !== rule.sql) records.push({ kind: 'putAlert', db, rule: { ...rule, sql } });
    }
  }
  return records;
}

function catalogOf(dbs: SdbState['dbs']): StoredCatalog {
  return {
    view: (db, name) => dbs.get(db)?.views.get(name),
    columns(db, name) {
      const found = dbs.get(db);
      const table = found && objectNamed(found, name);
      if (table === undefined || table.kind === 'view') return [];
      const { columns, tags } = table.schema.schema;
      return [...columns, ...tags].map((column) => column.name);
    },
  };
}
