import { vectorValue, type Batch, type TagValue } from '@tdnode/common';
import { build } from '@tdnode/sql';
import { executeSelect } from '../select/select.ts';
import { inGroups } from '../tables/table-reader.ts';
import type { UndoRun } from './undo-run.ts';

/** A string that is equal for the tables of one series. */
export function seriesKey(tags: readonly TagValue[]): string {
  return tags
    .map((tag) => (tag instanceof Uint8Array ? Buffer.from(tag).toString('hex') : String(tag)))
    .join();
}

/**
 * A schemaless sender that went on with the earlier tags has got a new table. Returns a warning if
 * one has the tags of a table in `restored`, which has names by `seriesKey`.
 */
export async function findDividedSeries(
  run: UndoRun,
  restored: ReadonlyMap<string, string>,
): Promise<string[]> {
  const { table, database, change, session } = run;
  const { select: environment, account } = run.environment;
  if (restored.size === 0) return [];
  const supertable = build.table({ db: database.name, name: table.stableName ?? table.name });
  const select = build.select([build.TBNAME, ...build.columns(table.schema.tags)], supertable, {
    tagsOnly: true,
  });
  const { batches } = await executeSelect(select, session, environment, account);
  const pairs: string[] = [];
  for await (const batch of batches) {
    const twins = twinsIn(batch, restored);
    for (const names of inGroups([...twins.keys()]))
      for (const meta of await environment.mnode.tables(database.name, names))
        // Changes take their ids from the uids.
        if (meta !== undefined && meta.uid > change.id)
          pairs.push(`${twins.get(meta.name)} and ${meta.name}`);
  }
  if (pairs.length === 0) return [];
  return [
    `${pairs.length} series are divided, because a table with the earlier tags was created meanwhile, such as ${pairs[0]}; copy the newer table's rows with insert … select, and drop it`,
  ];
}

/** By the name of each other table with the same tags, that of the restored one. */
function twinsIn(
  { rows, columns }: Batch,
  restored: ReadonlyMap<string, string>,
): Map<string, string> {
  const twins = new Map<string, string>();
  for (let row = 0; row < rows; row++) {
    const [bytes, ...tags] = columns.map((vector) => vectorValue(vector, row));
    const name = Buffer.from(bytes as Uint8Array).toString();
    const original = restored.get(seriesKey(tags));
    if (original !== undefined && original !== name) twins.set(name, original);
  }
  return twins;
}
