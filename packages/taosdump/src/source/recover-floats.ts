/**
 * Recovers the FLOAT and DOUBLE values of a page of rows, by selecting them again at the scales of
 * printed-float.ts. That takes separate queries: the scales depend on the values, and TDengine 2.1.2
 * returns wrong values for `select *, <expression>`.
 */
import { ErrorCode, TaosError, isFloatType } from '@tdnode/common';
import type { Cell, ColumnDef } from '@tdnode/parquet';
import { printName } from '@tdnode/sql';
import type { RoundedRows } from '../out/rounded-values.ts';
import { timeConditions } from '../out/table-rows.ts';
import { agreesWith, isExact, nearestValue, nextScale, scaledSql } from './printed-float.ts';
import type { RestClient, RestResult } from './rest-client.ts';
import { textOf } from './rest-json.ts';

/** A value needs two at most. The others are for rows that a truncated response left out. */
const ROUNDS = 4;
/** Keeps the response for a full page at about 10 MB. */
const PROBES_PER_QUERY = 50;
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
]);

/** Rows of one table in time order, as printed and as columns of cells. */
export interface Page {
  /** As written in SQL. */
  readonly table: string;
  readonly columns: readonly ColumnDef[];
  readonly rows: RestResult['rows'];
  readonly cells: Cell[][];
}

/** A column at a scale, and the rows that need it. */
interface Probe {
  readonly column: number;
  readonly scale: number;
  readonly rows: number[];
}

/** Finds the values that their text does not determine. */
export function roundedRows({ columns, rows }: Pick<Page, 'columns' | 'rows'>): Set<number>[] {
  return columns.map(({ type }, column) => {
    const rounded = new Set<number>();
    if (!isFloatType(type)) return rounded;
    rows.forEach((values, row) => {
      const text = values[column];
      if (typeof text === 'string' && !isExact(text, type)) rounded.add(row);
    });
    return rounded;
  });
}

/**
 * Replaces the page's rounded cells by exact ones. Returns those that stay rounded, because their
 * row has changed meanwhile or the server refuses the expression.
 */
export async function recoverFloats(
  client: Pick<RestClient, 'query'>,
  page: Page,
): Promise<RoundedRows> {
  const { columns, rows, cells } = page;
  const rounded = roundedRows(page);
  const pending = new Map<number, Probe>();
  const request = (column: number, row: number, scale: number): void => {
    const key = scale * columns.length + column;
    if (!pending.has(key)) pending.set(key, { column, scale, rows: [] });
    pending.get(key)!.rows.push(row);
  };
  const accept = ({ column, scale }: Probe, row: number, text: string): void => {
    const { type } = columns[column]!;
    if (text === '') return request(column, row, scale);
    if (!isExact(text, type, scale)) return request(column, row, nextScale(text, type, scale));
    const value = nearestValue(text, type, scale);
    if (!agreesWith(value, textOf(rows[row]![column]), type)) return;
    cells[column]![row] = value;
    rounded[column]!.delete(row);
  };
  for (const [column, { type }] of columns.entries()) {
    for (const row of rounded[column]!)
      request(column, row, nextScale(textOf(rows[row]![column]), type));
  }
  for (let round = 0; round < ROUNDS; round++) {
    const probes = [...pending.values()];
    pending.clear();
    while (probes.length > 0) {
      const batch = probes.splice(0, PROBES_PER_QUERY);
      const result = await selectScaled(client, page, batch);
      if (result === undefined) continue;
      const byTime = new Map(result.rows.map((values) => [values[0], values]));
      for (const [i, probe] of batch.entries()) {
        for (const row of probe.rows)
          accept(probe, row, textOf(byTime.get(rows[row]![0])?.[i + 1]));
      }
    }
  }
  return rounded;
}

/** Selects the time and the probes, over the range of their rows. Undefined if the SQL is refused. */
async function selectScaled(
  client: Pick<RestClient, 'query'>,
  { table, columns, rows }: Page,
  probes: readonly Probe[],
): Promise<RestResult | undefined> {
  const time = columns[0]!.name;
  const first = Math.min(...probes.map((probe) => Math.min(...probe.rows)));
  const last = Math.max(...probes.map((probe) => Math.max(...probe.rows)));
  const range = timeConditions(time, { from: textOf(rows[first]![0]), to: textOf(rows[last]![0]) });
  const list = probes.map(({ column, scale }) =>
    scaledSql(printName(columns[column]!.name), scale),
  );
  try {
    return await client.query(
      `select ${printName(time)}, ${list.join(', ')} from ${table} where ${range.join(' and ')}`,
    );
  } catch (error) {
    if (error instanceof TaosError && REFUSALS.has(error.code)) return undefined;
    throw error;
  }
}
