/** Reads a data file and compares each of its tables with the row count and checksum that the dump recorded. */
import { SqlType, isFloatType } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { DumpError } from '../dump-error.ts';
import type { Dump } from './dump.ts';
import type { FileRecord, TableRecord } from './manifest.ts';
import { readDataFile, type RowGroup, type TableRun } from './parquet-reader.ts';
import { TableDigest } from './table-digest.ts';

interface Reading {
  readonly recorded: TableRecord;
  readonly digest: TableDigest;
  /** Whether the writer may have summed other values than it stored. */
  mayDiffer: boolean;
}

/** Yields the row groups. A damaged table throws DumpError before the group with its last row is yielded. */
export async function* checkedGroups(
  dump: Dump,
  record: FileRecord,
  columns: readonly ColumnDef[],
): AsyncGenerator<RowGroup> {
  const file = dump.pathOf(record);
  const readings = new Map<string, Reading>();
  for (const recorded of record.tables)
    readings.set(recorded.name, {
      recorded,
      digest: new TableDigest(columns.length),
      mayDiffer: false,
    });
  const isEarly = dump.manifest.files === undefined;
  for await (const group of readDataFile(file, columns)) {
    for (const run of group.runs) {
      const reading = readings.get(run.name);
      if (reading === undefined)
        throw new DumpError(`${file} has rows of ${run.name}, the manifest does not`);
      const { recorded, digest } = reading;
      digest.add(group.columns, run.from, run.to);
      if (digest.rows === recorded.rows && digest.hex() === recorded.crc) continue;
      reading.mayDiffer ||= isEarly && hasRoundedValues(record, columns, group, run);
      if (digest.rows < recorded.rows) continue;
      if (digest.rows > recorded.rows || !reading.mayDiffer) throw damaged(file, reading);
      dump.unconfirmedFiles.add(file);
    }
    yield group;
  }
  for (const reading of readings.values())
    if (reading.digest.rows !== reading.recorded.rows) throw damaged(file, reading);
}

/** Release 0.1.0 wrote one zero for both 0 and -0, and could sum a FLOAT tag before rounding it. */
function hasRoundedValues(
  { kind }: FileRecord,
  columns: readonly ColumnDef[],
  group: RowGroup,
  { from, to }: TableRun,
): boolean {
  return columns.some(({ type }, c) => {
    if (!isFloatType(type)) return false;
    if (kind === 'tags' && type === SqlType.FLOAT) return true;
    const cells = group.columns[c]!;
    for (let i = from; i < to; i++) if (cells[i] === 0) return true;
    return false;
  });
}

function damaged(file: string, { recorded: { name, rows, crc }, digest }: Reading): DumpError {
  return new DumpError(
    `${file} is damaged: ${name} has ${digest.rows} rows of checksum ${digest.hex()}, it had ${rows} of ${crc}`,
  );
}
