/**
 * Scans a dump's values before a restore, where the types alone do not show that they fit the
 * table.
 */
import { isStringType, lengthAs, widensExactly, type Precision } from '@tdnode/common';
import type { Cell, Cells, ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import { checkedGroups } from '../format/checked-groups.ts';
import { converterOf, misfitOf, type CellConverter } from '../format/convert-cell.ts';
import type { Dump } from '../format/dump.ts';
import type { FileRecord } from '../format/manifest.ts';
import type { Progress } from '../report/progress.ts';
import type { SelectedSchema } from '../selection.ts';
import type { ColumnMatch } from '../target/match-schema.ts';

/** What is scanned: the tags or the rows of one schema. */
export interface Scan {
  readonly dump: Dump;
  readonly schema: SelectedSchema;
  readonly kind: FileRecord['kind'];
  readonly matches: readonly ColumnMatch[];
  /** The precision of the target database. */
  readonly precision: Precision;
  /** Whether a column that cannot hold some numbers may get the dump's type. */
  readonly widensNumbers: boolean;
  readonly progress: Progress;
}

/** What a scan has found. */
export interface ScanResult {
  /** Each match's target, widened as far as the values need. */
  readonly needed: readonly ColumnDef[];
  /** For each column with values that do not fit: the first, and their number. */
  readonly misfits: readonly string[];
}

interface Check {
  readonly match: ColumnMatch;
  readonly convert: CellConverter | undefined;
  readonly measures: boolean;
  width: number;
  misfits: number;
  first?: { readonly table: string; readonly row: number; readonly cell: NonNullable<Cell> };
}

/** Reads no file if the types show that every value fits. */
export async function scanValues(scan: Scan): Promise<ScanResult> {
  const { dump, schema, kind, progress } = scan;
  const checks = scan.matches.map((match) => checkOf(match, scan));
  const isNeeded = checks.some(({ convert, measures }) => convert !== undefined || measures);
  const [records, columns] =
    kind === 'tags' ? [[schema.tagsFile!], schema.def.tags] : [schema.rowFiles, schema.def.columns];
  for (const record of isNeeded ? records : []) {
    for await (const group of checkedGroups(dump, record, columns)) {
      for (const { name, from, to, before } of group.runs) {
        const table = schema.tables.get(name);
        if (table === undefined) continue;
        const rows = { table, from, to, before };
        checks.forEach((check, c) => checkCells(check, group.columns[c]!, rows));
      }
      if (kind === 'rows') progress.addRows(group.rows);
    }
  }
  const needed: ColumnDef[] = [];
  const misfits: string[] = [];
  for (const check of checks) {
    const { dumped, target } = check.match;
    if (check.misfits > 0 && scan.widensNumbers && widensExactly(target.type, dumped.type))
      needed.push(dumped);
    else {
      needed.push({ ...target, bytes: Math.max(target.bytes, check.width) });
      misfits.push(...messagesOf(check, scan));
    }
  }
  return { needed, misfits };
}

function checkOf(match: ColumnMatch, { schema, kind, precision }: Scan): Check {
  const { dumped, target } = match;
  // Earlier releases stored tags that exceed their declared width.
  const mayExceed = kind === 'tags' || target.type !== dumped.type || target.bytes < dumped.bytes;
  return {
    match,
    convert: converterOf(
      { type: dumped.type, precision: schema.database.precision },
      { type: target.type, precision },
    ),
    measures: isStringType(target.type) && mayExceed,
    width: 0,
    misfits: 0,
  };
}

function checkCells(
  check: Check,
  cells: Cells,
  { table, from, to, before }: { table: string; from: number; to: number; before: number },
): void {
  const { convert, measures, match } = check;
  if (convert === undefined && !measures) return;
  for (let i = from; i < to; i++) {
    const cell = cells[i] ?? null;
    if (cell === null) continue;
    if (convert !== undefined && convert(cell) === undefined) {
      check.misfits++;
      check.first ??= { table, row: before + i - from + 1, cell };
    } else if (measures && (cell as Uint8Array).length > check.width)
      check.width = Math.max(check.width, lengthAs(match.target.type, cell as Uint8Array));
  }
}

function messagesOf({ match, misfits, first }: Check, { schema, kind, precision }: Scan): string[] {
  if (first === undefined) return [];
  const reason = misfitOf(
    first.cell,
    { type: match.dumped.type, precision: schema.database.precision },
    { type: match.target.type, precision },
  );
  const table = printTableName({ db: schema.db, name: first.table });
  const place = kind === 'tags' ? 'tag' : `row ${first.row}, column`;
  const others = misfits > 1 ? ` (and ${misfits - 1} more values)` : '';
  return [`${table}, ${place} ${printName(match.target.name)}: ${reason}${others}`];
}
