import { vectorValue, type Batch, type TagValue } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import { build } from '@tdnode/sql';
import { executeSelect } from '../select/select.ts';
import { inGroups } from '../tables/table-reader.ts';
import type { UndoRun } from './undo-run.ts';

/** The restored child tables of one supertable. */
interface Restored {
  readonly first: TableMeta;
  /** By `seriesKey`. */
  readonly names: Map<string, string>;
}

/** The child tables that an undo has brought back, or given their earlier tags. */
export class RestoredSeries {
  readonly #bySupertable = new Map<number, Restored>();

  add(table: TableMeta, tags: readonly TagValue[]): void {
    const restored = this.#bySupertable.getOrInsertComputed(table.schemaUid, () => ({
      first: table,
      names: new Map(),
    }));
    restored.names.set(seriesKey(tags), table.name);
  }

  /**
   * Returns a warning if a table that was created since the change has the same tags as a restored
   * one. The rows of that series are then divided between two tables.
   */
  async findDivided(run: UndoRun): Promise<string[]> {
    const pairs: string[] = [];
    for (const restored of this.#bySupertable.values())
      for await (const pair of dividedPairs(run, restored)) pairs.push(pair);
    if (pairs.length === 0) return [];
    return [
      `${pairs.length} series are divided, because a table with the earlier tags was created meanwhile, such as ${pairs[0]}; copy the newer table's rows with insert … select, and drop it`,
    ];
  }
}

/** A string that is equal for the tables of one series. */
function seriesKey(tags: readonly TagValue[]): string {
  return tags
    .map((tag) => (tag instanceof Uint8Array ? Buffer.from(tag).toString('hex') : String(tag)))
    .join();
}

async function* dividedPairs(run: UndoRun, { first, names }: Restored): AsyncGenerator<string> {
  const { database, change, session } = run;
  const { select: environment, account } = run.environment;
  const supertable = build.table({ db: database.name, name: first.stableName ?? first.name });
  const select = build.select([build.TBNAME, ...build.columns(first.schema.tags)], supertable, {
    tagsOnly: true,
  });
  const { batches } = await executeSelect(select, session, environment, account);
  for await (const batch of batches) {
    const twins = twinsIn(batch, names);
    for (const some of inGroups([...twins.keys()]))
      for (const meta of await environment.mnode.tables(database.name, some))
        // Change ids and uids come from one counter, so a greater uid means a newer table.
        if (meta !== undefined && meta.uid > change.id)
          yield `${twins.get(meta.name)} and ${meta.name}`;
  }
}

/** Maps the name of each table that has the tags of a restored table to that table's name. */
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
