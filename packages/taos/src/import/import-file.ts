/** `insert into t file 'x.csv'`: connects the importer to a file, the server and the screen. */
import { collectRows } from '@tdnode/client';
import { ErrorCode, TaosError, type Clock, type SqlDialect, type TimeZone } from '@tdnode/common';
import {
  ImportError,
  importCsv,
  parseImportOptions,
  previewCsv,
  type Database,
  type ImportJob,
  type ImportSummary,
} from '@tdnode/importer';
import type { Server } from '../connection/server.ts';
import { fullPath, systemCodeOf } from '../run/files.ts';
import type { Screen } from '../run/screen.ts';
import type { FileSource } from '../statement/statement.ts';
import { localFile } from './local-file.ts';
import { ProgressLine, lossReport, timeReport } from './report.ts';
import { parseTarget } from './target.ts';

/** Dependencies and settings that an import takes from the session. */
export interface ImportContext {
  readonly server: Server;
  readonly screen: Screen;
  readonly clock: Clock;
  readonly zone: TimeZone;
  /** Undefined: the user's dialect, or else the server's. */
  readonly dialect: SqlDialect | undefined;
  readonly encoding?: string | undefined;
  readonly isDryRun?: boolean;
  readonly signal: AbortSignal;
}

/** Enough for many rows of each table in a file of a thousand devices. */
const WRITE_BYTES = 1 << 20;

/** Imports one file and prints how its times were read, its notes and losses. Throws TaosError if it stopped, or if rows were refused. */
export async function importFile(
  source: FileSource,
  context: ImportContext,
): Promise<ImportSummary> {
  const { screen, signal, isDryRun = false } = context;
  try {
    const summary = await run(source, context);
    if (summary.time !== undefined) await screen.write(timeReport(source.path, summary.time));
    for (const note of summary.notes) await screen.write(`Note: ${source.path}: ${note}\n`);
    const report = lossReport(source.path, summary, isDryRun);
    if (report !== '') screen.warn(report);
    if (summary.stopped !== undefined) throw summary.stopped.error;
    if (summary.refused > 0)
      throw new ImportError(
        `${summary.refused} of ${summary.read} row(s) ${isDryRun ? 'would be' : 'were'} refused`,
      );
    return summary;
  } catch (error) {
    if (signal.aborted) throw new TaosError(ErrorCode.TSC_QUERY_CANCELLED);
    if (!(error instanceof ImportError) && systemCodeOf(error) === undefined) throw error;
    const joint = error instanceof ImportError ? ':' : ' cannot be read:';
    const text = `invalid operation: ${source.path}${joint} ${(error as Error).message}`;
    throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, text);
  }
}

async function run(source: FileSource, context: ImportContext): Promise<ImportSummary> {
  const { server, screen, clock, zone, signal } = context;
  const options = parseImportOptions({ encoding: context.encoding ?? '', ...source.options });
  const file = await localFile(fullPath(source.path));
  const progress = new ProgressLine(screen, clock, source.path, file.ranges?.size ?? 0);
  const database = databaseOf(context);
  try {
    const job: ImportJob = {
      ...file,
      options,
      zone,
      nowMs: clock.now(),
      maxWriteBytes: WRITE_BYTES,
      signal,
      target: parseTarget(source.target, await currentDatabase(server, database)),
      database,
      onProgress: (state) => progress.update(state),
    };
    if (context.isDryRun !== true) return await importCsv(job);
    const preview = await previewCsv(job, Infinity);
    return {
      ...preview,
      notes: [...preview.notes, ...preview.statements.map((sql) => `would run: ${sql}`)],
    };
  } finally {
    progress.clear();
  }
}

/** Returns the current database as the server spells it, which may differ from `-d`. */
async function currentDatabase(server: Server, database: Database): Promise<string | undefined> {
  if (server.db === undefined) return undefined;
  const [row = {}] = await database.query('select database()');
  const [name] = Object.values(row);
  return typeof name === 'string' ? name : server.db;
}

function databaseOf({ server, signal, dialect }: ImportContext): Database {
  return {
    async createDatabase(sql) {
      await server.execute(sql, { dialect, signal });
    },
    async execute(sql) {
      await server.execute(sql, { dialect: 2, signal });
    },
    write: (rows) => server.importRows(rows, { signal }),
    async query(sql) {
      const { columns, rows } = await collectRows(
        await server.execute(sql, { dialect: 2, signal }),
      );
      return rows.map((row) => Object.fromEntries(columns.map(({ name }, i) => [name, row[i]])));
    },
  };
}
