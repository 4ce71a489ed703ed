/** Creates the child tables of a supertable with their tags, and completes the tags of those that exist. */
import type { SqlClient } from '@tdnode/client';
import { SqlType, varbinaryText, type TagValue } from '@tdnode/common';
import type { RowSetTable } from '@tdnode/contracts';
import { isSameCell, type Cell, type ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import { rowSizes } from '../format/cell-vectors.ts';
import { checkedGroups } from '../format/checked-groups.ts';
import { converterOf } from '../format/convert-cell.ts';
import type { Dump } from '../format/dump.ts';
import { readTags } from '../out/table-rows.ts';
import type { Progress } from '../report/progress.ts';
import type { SchemaPlan } from './plan-restore.ts';

const TABLES_PER_WRITE = 2000;
const BYTES_PER_WRITE = 1 << 20;

/** The inputs of `restoreTags`. */
export interface TagsRestore {
  readonly client: SqlClient;
  readonly dump: Dump;
  /** Whether the dump's values replace those of existing tables. Otherwise they only replace NULL. */
  readonly replacesTags: boolean;
  readonly progress: Progress;
}

/** Returns the existing tables that keep a tag value other than the dump's. */
export async function restoreTags(plan: SchemaPlan, restore: TagsRestore): Promise<string[]> {
  const { client, dump, progress } = restore;
  const { schema, match } = plan;
  const { db, name: supertable, database } = schema;
  const tags = match.tags.map(({ target }) => target);
  const existing = plan.hasChildren
    ? await readTags(client, db, { name: supertable, tags })
    : undefined;
  const converters = match.tags.map(({ dumped, target }) =>
    converterOf(
      { ...dumped, precision: database.precision },
      { ...target, precision: database.precision },
    ),
  );
  const tagNames = tags.map(({ name }) => name);
  const differing: string[] = [];
  let tables: RowSetTable[] = [];
  let bytes = 0;
  const create = async (): Promise<void> => {
    const set = { db, supertable, tagNames, columns: [], tables, batch: { rows: 0, columns: [] } };
    if (tables.length > 0) await client.writeRows({ sets: [set], isPartial: false });
    progress.addRows(tables.length);
    tables = [];
    bytes = 0;
  };
  for await (const group of checkedGroups(dump, schema.tagsFile!, schema.def.tags)) {
    const sizes = rowSizes(group.columns, tags, group.rows);
    for (const run of group.runs) {
      const name = schema.tables.get(run.name);
      if (name === undefined) continue;
      const values = group.columns.map((cells, c): Cell => {
        const cell = cells[run.from] ?? null;
        return cell === null ? null : (converters[c]?.(cell) ?? cell);
      });
      const present = existing?.get(name);
      if (present === undefined) {
        tables.push({ name, rows: 0, tags: values.map(tagValueOf) });
        bytes += sizes[run.from]! + name.length;
        if (tables.length === TABLES_PER_WRITE || bytes > BYTES_PER_WRITE) await create();
        continue;
      }
      const table = printTableName({ db, name });
      if (!(await updateTags({ table, tags, present, values }, restore))) differing.push(table);
    }
  }
  await create();
  progress.addFile();
  return differing;
}

function tagValueOf(cell: Cell): TagValue {
  return typeof cell === 'boolean' ? Number(cell) : cell;
}

interface TagUpdate {
  readonly table: string;
  readonly tags: readonly ColumnDef[];
  readonly present: readonly Cell[];
  readonly values: readonly Cell[];
}

/** Returns whether the table now has every value that the dump has. */
async function updateTags(
  { table, tags, present, values }: TagUpdate,
  { client, replacesTags }: TagsRestore,
): Promise<boolean> {
  const assignments: Uint8Array[] = [];
  let isEqual = true;
  values.forEach((value, i) => {
    const old = present[i] ?? null;
    if (isSameCell(value, old)) return;
    if (old !== null && !replacesTags) {
      isEqual &&= value === null;
      return;
    }
    const start = assignments.length === 0 ? `alter table ${table} set tag` : ',';
    const { name, type } = tags[i]!;
    assignments.push(Buffer.from(`${start} ${printName(name)} = `), literalOf(value, type));
  });
  // Dialect 2 refuses the extremes of integers.
  if (assignments.length > 0) await client.execute(Buffer.concat(assignments), { dialect: 3 });
  return isEqual;
}

/** As bytes, since BINARY need not be UTF-8. */
function literalOf(cell: Cell, type: SqlType): Uint8Array {
  if (!(cell instanceof Uint8Array)) return Buffer.from(Object.is(cell, -0) ? '-0' : String(cell));
  if (type === SqlType.VARBINARY) return Buffer.from(`'${varbinaryText(cell)}'`);
  const escaped = Buffer.from(cell).toString('latin1').replaceAll(/['\\]/g, '\\$&');
  return Buffer.from(`'${escaped}'`, 'latin1');
}
