/** Asks a source whether FLOAT and DOUBLE values are what its REST API has printed. */
import { SqlType, isFloatType } from '@tdnode/common';
import type { Cell, ColumnDef } from '@tdnode/parquet';
import { printName, quoteName } from '@tdnode/sql';
import type { RestClient } from './rest-client.ts';
import { textOf } from './rest-json.ts';

type Client = Pick<RestClient, 'query' | 'isTdengine3'>;

/** The tags of all child tables, and for each tag the tables whose value may be rounded. */
export interface PrintedTags {
  /** As written in SQL. */
  readonly supertable: string;
  readonly tags: readonly ColumnDef[];
  readonly cells: readonly (readonly Cell[])[];
  readonly rounded: readonly Set<number>[];
}

/** Removes from `rounded` the tags that the source finds by the value that was read. */
export async function confirmTags(
  client: Client,
  { supertable, tags, cells, rounded }: PrintedTags,
): Promise<void> {
  for (const [at, { name, type }] of tags.entries()) {
    const tablesWith = async (value: number): Promise<number> => {
      const sql = `select count(tbname) from ${supertable} where ${printName(name)} = ${value}`;
      return Number(textOf((await client.query(sql)).rows[0]?.[0]));
    };
    for (const [value, tables] of Map.groupBy(rounded[at]!, (row) => cells[at]![row] as number)) {
      if ((await tablesWith(value)) !== tables.length) continue;
      // A source that also finds the next number compares with a tolerance, which proves nothing.
      if ((await tablesWith(neighbourOf(value, type))) > 0) continue;
      for (const table of tables) rounded[at]!.delete(table);
    }
  }
}

/** A value of the type that is one or two steps nearer to zero, or a tiny one for zero. */
function neighbourOf(value: number, type: SqlType): number {
  if (type === SqlType.FLOAT) return Math.fround(value === 0 ? 1e-37 : value * (1 - 2 ** -23));
  return value === 0 ? 1e-300 : value * (1 - Number.EPSILON);
}

/**
 * Infinities and NaN are printed as NULL, but counted as values. Returns, for each column, as many of its
 * NULL rows as the source has further values. `from` is the table and the time range of the cells.
 */
export async function nulledRows(
  client: Client,
  from: string,
  columns: readonly ColumnDef[],
  cells: readonly (readonly Cell[])[],
): Promise<number[][]> {
  const nulled = columns.map((): number[] => []);
  const asked = [...columns.keys()].filter(
    (at) => isFloatType(columns[at]!.type) && cells[at]!.includes(null),
  );
  if (asked.length === 0) return nulled;
  const quote = client.isTdengine3 ? quoteName : printName;
  const counts = asked.map((at) => `count(${quote(columns[at]!.name)})`);
  const { rows } = await client.query(`select ${counts.join(', ')} from ${from}`);
  for (const [i, at] of asked.entries()) {
    const values = cells[at]!;
    const nulls = [...values.keys()].filter((row) => values[row] === null);
    const missing = Number(textOf(rows[0]?.[i])) - (values.length - nulls.length);
    nulled[at] = nulls.slice(0, Math.max(0, missing));
  }
  return nulled;
}
