/** `undo … into`: the earlier rows go to a new table, and their own tables stay as they are. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { printNewTable, printTableName } from '@tdnode/sql';
import type { RestorePage } from './earlier-rows.ts';
import { namedTable, undoFailed, type UndoRun } from './undo-run.ts';
import { readTags } from './undo-tags.ts';
import { restoreRows } from './write-rows.ts';

/**
 * Creates the table, and returns the function that copies one page into it. The child tables of a
 * new supertable get its name as a prefix, as with `undrop … as`. Both throw TaosError.
 */
export async function openUndoCopy(
  run: UndoRun,
  target: { readonly db: string; readonly name: string },
): Promise<RestorePage> {
  const { session, environment } = run;
  const table = namedTable(run);
  const { mnode } = environment.select;
  const { db, name } = target;
  if ((await mnode.tables(db, [name]))[0] !== undefined)
    throw new TaosError(ErrorCode.MND_TABLE_ALREADY_EXIST, undefined, {
      detail: `${printTableName(target)} exists, and undo … into needs a new table`,
    });
  const isSupertable = table.kind === 'stable';
  const shape = { columns: table.schema.columns, tags: isSupertable ? table.schema.tags : [] };
  await mnode.execute(printNewTable(printTableName(target), shape), session);
  const [created] = await mnode.tables(db, [name]);
  if (created === undefined) throw undoFailed(`${printTableName(target)} was dropped meanwhile`);
  const { schemaUid } = created;
  return async (rows) => {
    // The states of rollups belong to the original table.
    if (rows.tables[0]!.meta.schemaUid !== table.schemaUid) return 0;
    if (!isSupertable) {
      const tables = [{ name, rows: rows.before.rows, tags: [] }];
      return restoreRows(run, rows, { db, schemaUid, tables });
    }
    const tags = await readTags(
      run,
      rows.tables.map(({ meta }) => meta),
    );
    const tables = rows.tables.map(({ meta, rows: count }) => {
      const values = tags.get(meta.name);
      if (values === undefined) throw undoFailed(`${meta.name} was dropped or renamed meanwhile`);
      return { name: `${name}_${meta.name}`, rows: count, tags: values };
    });
    return restoreRows(run, rows, { db, schemaUid, supertable: name, tables });
  };
}
