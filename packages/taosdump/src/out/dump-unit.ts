/**
 * Writes one file of rows, table by table, with row counts and checksums. After a network error the
 * file is restarted on the next dnode.
 */
import { NetworkError } from '@tdnode/contracts';
import { CsvFile } from '../format/csv-file.ts';
import { DataFile } from '../format/parquet-writer.ts';
import { TableDigest } from '../format/table-digest.ts';
import type { DumpRun } from './dump-run.ts';
import type { Unit } from './plan-units.ts';
import { roundedField } from './rounded-values.ts';

const ATTEMPTS = 5;

/** Writes the unit's file and records it in the progress file. */
export async function dumpUnit(unit: Unit, run: DumpRun, worker: number): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await writeUnit(unit, run, worker + attempt - 1);
      return;
    } catch (error) {
      if (!(error instanceof NetworkError) || attempt === ATTEMPTS) throw error;
      run.print(`${unit.file} is restarted: ${error.detail ?? error.message}`);
    }
  }
}

async function writeUnit(unit: Unit, run: DumpRun, dnodeIndex: number): Promise<void> {
  const { folder, manifest, progress } = run;
  const { database, schema } = unit;
  const options = {
    path: folder.filePath(unit.file),
    columns: schema.columns,
    precision: database.precision,
    requiredAt: 0,
    notes: { 'tdnode.db': database.name, [`tdnode.${schema.kind}`]: schema.name },
  };
  const out = manifest.scope.format === 'csv' ? new CsvFile(options) : new DataFile(options);
  const digests = new Map(
    unit.tables.map((name) => [name, new TableDigest(schema.columns.length)]),
  );
  const query = { db: database.name, schema, tables: unit.tables, scope: manifest.scope };
  const onGone = (table: string): void => {
    digests.delete(table);
    run.print(`${database.name}.${table} was dropped during the dump, skipping it`);
  };
  const roundedCounts = schema.columns.map(() => 0);
  try {
    for await (const rows of run.source.unitRows(query, { dnodeIndex, onGone })) {
      out.add(rows.table, rows.columns, rows.count);
      digests.get(rows.table)!.add(rows.columns, 0, rows.count);
      rows.rounded?.forEach(({ size }, column) => (roundedCounts[column]! += size));
      progress.addRows(rows.count);
    }
  } catch (error) {
    out.abandon();
    throw error;
  }
  const bytes = out.finish();
  const { file } = unit;
  const tables = [...digests].map(([name, digest]) => ({
    name,
    rows: digest.rows,
    crc: digest.hex(),
  }));
  folder.addProgress({
    file,
    db: database.name,
    schema: schema.name,
    kind: 'rows',
    bytes,
    tables,
    ...roundedField(schema.columns, roundedCounts),
  });
  progress.addFile();
}
