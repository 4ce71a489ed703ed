/**
 * Compares tables of the cluster with the files of a dump. The cluster's values are converted back
 * to the dump's types, precision and column order, and checksummed in the same way. Columns that
 * the dump lacks and rows older than `keep` are not compared.
 */
import type { SqlClient } from '@tdnode/client';
import { ticksPerSecond, type Precision } from '@tdnode/common';
import { isSameCell, type Cell } from '@tdnode/parquet';
import { printName } from '@tdnode/sql';
import { checkedGroups } from '../format/checked-groups.ts';
import { converterOf, type CellConverter } from '../format/convert-cell.ts';
import type { Dump } from '../format/dump.ts';
import type { FileRecord, TableRecord, TableSchemaDef } from '../format/manifest.ts';
import { TableDigest } from '../format/table-digest.ts';
import { readTags } from '../out/table-rows.ts';
import { unitRows } from '../out/unit-rows.ts';
import type { Progress } from '../report/progress.ts';
import type { SelectedSchema } from '../selection.ts';
import { matchSchema, type ColumnMatch, type SchemaMatch } from './match-schema.ts';
import { readTargetSchema, type TargetDatabase } from './read-target.ts';
import { targetKeepDays } from './retention.ts';

const SECONDS_PER_DAY = 86_400;
/** Rows that expire this soon may be gone before they are read. */
const EXPIRY_MARGIN_SECONDS = 60;

interface Subject {
  readonly client: SqlClient;
  readonly dump: Dump;
  readonly schema: SelectedSchema;
  readonly target: TargetDatabase;
}

/** A schema of the dump with its table in the cluster. */
export interface Comparison extends Subject {
  readonly table: TableSchemaDef;
  readonly match: SchemaMatch;
  readonly keepDays: number;
}

/** The result for one file. */
export interface FileComparison {
  readonly differences: readonly string[];
  /** Rows of the file that were not compared. */
  readonly expired: number;
}

/** Returns the differences instead if the table is missing or cannot hold the dump's columns. */
export async function prepareComparison(
  subject: Subject,
  dumped: TableSchemaDef,
): Promise<Comparison | readonly string[]> {
  const { client, schema, target } = subject;
  const name = `${schema.db}.${schema.name}`;
  const table = await readTargetSchema(client, target, schema.name);
  if (table === undefined) return [`${name} is missing`];
  const match = matchSchema(dumped, table);
  const missing = (noun: string, matches: readonly ColumnMatch[]): string[] =>
    matches
      .filter(({ at }) => at < 0)
      .map((one) => `${noun} ${printName(one.dumped.name)} is missing`);
  const differences =
    match.conflicts.length > 0
      ? match.conflicts
      : [...missing('column', match.columns), ...missing('tag', match.tags)];
  if (differences.length > 0) return differences.map((difference) => `${name}: ${difference}`);
  return { ...subject, table, match, keepDays: await targetKeepDays(client, schema, target) };
}

/** Throws DumpError if the file is damaged. */
export async function compareFile(
  comparison: Comparison,
  record: FileRecord,
  worker: { readonly dnodeIndex: number; readonly progress: Progress },
): Promise<FileComparison> {
  if (record.kind === 'rows') return compareRows(comparison, record, worker);
  return { differences: await compareTags(comparison, record), expired: 0 };
}

async function compareTags(comparison: Comparison, record: FileRecord): Promise<string[]> {
  const { client, dump, schema, match } = comparison;
  const tags = match.tags.map(({ target }) => target);
  const found = await readTags(client, schema.db, { name: schema.name, tags });
  const converters = convertersOf(comparison, match.tags);
  const differences: string[] = [];
  for await (const group of checkedGroups(dump, record, schema.def.tags)) {
    for (const run of group.runs) {
      const name = schema.tables.get(run.name);
      if (name === undefined) continue;
      const isEqual = found.get(name)?.every((cell, c) => {
        const value = convert(cell, converters[c]);
        return value !== undefined && isSameCell(value, group.columns[c]![run.from] ?? null);
      });
      if (isEqual === undefined) differences.push(`${schema.db}.${name} is missing`);
      else if (!isEqual) differences.push(`the tags of ${schema.db}.${name} differ`);
    }
  }
  return differences;
}

async function compareRows(
  comparison: Comparison,
  record: FileRecord,
  { dnodeIndex, progress }: { readonly dnodeIndex: number; readonly progress: Progress },
): Promise<FileComparison> {
  const { client, dump, schema, table, match, target } = comparison;
  const oldestSecond = Math.ceil(
    Date.now() / 1000 - comparison.keepDays * SECONDS_PER_DAY + EXPIRY_MARGIN_SECONDS,
  );
  // The checksums of a CSV dump are of whole tables.
  const isCsv = dump.manifest.scope.format === 'csv';
  const oldest = (precision: Precision): bigint | undefined =>
    isCsv || !Number.isFinite(oldestSecond)
      ? undefined
      : BigInt(oldestSecond) * BigInt(ticksPerSecond(precision));
  const chosen = record.tables.filter(({ name }) => schema.tables.has(name));
  const expected = isCsv
    ? chosen
    : await sumFile(comparison, record, oldest(schema.database.precision));
  const tables = expected.map(({ name }) => schema.tables.get(name)!);
  const digests = new Map(tables.map((name) => [name, new TableDigest(match.columns.length)]));
  const converters = convertersOf(comparison, match.columns);
  const gone = new Set<string>();
  const unfit = new Set<string>();
  const query = { db: schema.db, schema: table, tables, scope: scopeOf(comparison) };
  const since = oldest(target.precision);
  for await (const rows of unitRows(client, query, {
    dnodeIndex,
    onGone: (name) => gone.add(name),
  })) {
    const columns = match.columns.map(({ at }, c) =>
      converters[c] === undefined
        ? rows.columns[at]!
        : rows.columns[at]!.map((cell) => {
            const value = convert(cell, converters[c]);
            if (value === undefined) unfit.add(rows.table);
            return value ?? null;
          }),
    );
    const from = firstSince(rows.columns[0]!, since, 0, rows.count);
    digests.get(rows.table)!.add(columns, from, rows.count);
    progress.addRows(rows.count);
  }
  const differences = expected.flatMap(({ rows, crc }, i) => {
    const name = tables[i]!;
    const digest = digests.get(name)!;
    if (gone.has(name)) return [`${schema.db}.${name} is missing`];
    if (digest.rows !== rows)
      return [`${schema.db}.${name} has ${digest.rows} rows, it had ${rows}`];
    return digest.hex() === crc && !unfit.has(name)
      ? []
      : [`the rows of ${schema.db}.${name} differ`];
  });
  return { differences, expired: rowsOf(chosen) - rowsOf(expected) };
}

function rowsOf(tables: readonly TableRecord[]): number {
  return tables.reduce((sum, { rows }) => sum + rows, 0);
}

/** The count and checksum of each chosen table's rows from the time `since` on. */
async function sumFile(
  { dump, schema }: Comparison,
  record: FileRecord,
  since: bigint | undefined,
): Promise<TableRecord[]> {
  const { columns } = schema.def;
  const digests = new Map<string, TableDigest>();
  for (const { name } of record.tables)
    if (schema.tables.has(name)) digests.set(name, new TableDigest(columns.length));
  for await (const group of checkedGroups(dump, record, columns))
    for (const { name, from, to } of group.runs)
      digests.get(name)?.add(group.columns, firstSince(group.columns[0]!, since, from, to), to);
  return [...digests].map(([name, digest]) => ({ name, rows: digest.rows, crc: digest.hex() }));
}

/** The first of the ascending times `[from, to)` that is not before `since`. */
function firstSince(
  times: ArrayLike<Cell>,
  since: bigint | undefined,
  from: number,
  to: number,
): number {
  let at = from;
  if (since !== undefined) while (at < to && (times[at] as bigint) < since) at++;
  return at;
}

/** The dump's -S and -E, with ticks in the cluster's precision. */
function scopeOf({ dump, schema, target }: Comparison): {
  from: string | undefined;
  to: string | undefined;
} {
  const divisor = BigInt(ticksPerSecond(schema.database.precision));
  const factor = BigInt(ticksPerSecond(target.precision));
  const scale = (time: string | undefined, inwards: 1n | -1n): string | undefined => {
    if (time === undefined || !/^-?\d+$/.test(time)) return time;
    const scaled = BigInt(time) * factor;
    // Division rounds towards zero, which may be outwards.
    return String(scaled / divisor + ((scaled % divisor) * inwards > 0n ? inwards : 0n));
  };
  const { from, to } = dump.manifest.scope;
  return { from: scale(from, 1n), to: scale(to, -1n) };
}

function convertersOf(
  { schema, target: { precision } }: Comparison,
  matches: readonly ColumnMatch[],
): (CellConverter | undefined)[] {
  return matches.map(({ dumped, target }) =>
    converterOf({ ...target, precision }, { ...dumped, precision: schema.database.precision }),
  );
}

function convert(cell: Cell, converter: CellConverter | undefined): Cell | undefined {
  return cell === null || converter === undefined ? cell : converter(cell);
}
