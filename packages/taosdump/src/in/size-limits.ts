/**
 * Sets a new database's `max_size` after its rows. A limit that is set on a larger database warns and
 * waits five minutes, whereas one that the rows outgrow removes the oldest at once.
 */
import type { SqlClient } from '@tdnode/client';
import { systemClock } from '@tdnode/common';
import { printName, printTableName } from '@tdnode/sql';
import { clusterCatalog } from '../catalog/catalog-reader.ts';
import { furtherOptions } from '../catalog/read-catalog.ts';
import { selectedRows, type SelectedDatabase, type Selection } from '../selection.ts';
import { PENDING_LIMIT, type SchemaScript } from '../target/schema-script.ts';
import type { RowTally } from './row-sender.ts';

/** Stands for no limit, since a database whose `keep` is below its `days` must have one. */
const UNREACHABLE_LIMIT = '900TB';

/** What these steps need of a restore. */
export interface LimitsRestore {
  readonly client: SqlClient;
  readonly selection: Selection;
  readonly script: SchemaScript;
}

/** A database whose limit is in force already. A restore does not lift it, because it may protect a disk. */
export interface StandingLimit {
  readonly database: SelectedDatabase;
  readonly limit: string;
  /** How far back the database had all its rows before the restore. */
  readonly keptForMs: number;
}

/** `keptForMs` varies by the time that a statement takes. */
const CLOCK_MARGIN_MS = 10_000;
/** `show sizes` has what the dnodes last reported, which they do every second by default. */
const REPORT_DELAY_MS = 3000;

/** Call it before the rows are written. */
export async function standingLimits({
  client,
  selection,
}: LimitsRestore): Promise<StandingLimit[]> {
  const limits: StandingLimit[] = [];
  for (const database of selection.databases) {
    const limit = await limitOf(client, database.db);
    if (limit === undefined || limit === PENDING_LIMIT || limit === UNREACHABLE_LIMIT) continue;
    limits.push({ database, limit, keptForMs: (await sizeOf(client, database.db)).keptForMs });
  }
  return limits;
}

/** Returns a problem for each database whose limit has removed rows during the restore, or is about to. */
export async function checkStandingLimits(
  limits: readonly StandingLimit[],
  { expired, refused }: RowTally,
  { client }: LimitsRestore,
): Promise<string[]> {
  if (limits.length === 0) return [];
  for (const { database } of limits)
    await client.execute(`flush database ${printName(database.db)}`);
  await systemClock.sleep(REPORT_DELAY_MS);
  const problems: string[] = [];
  for (const { database, limit, keptForMs } of limits) {
    const name = printName(database.db);
    const size = await sizeOf(client, database.db);
    const wasCut = size.keptForMs < keptForMs - CLOCK_MARGIN_MS;
    // `kept_from` stays if only rows before an earlier cut are removed.
    const lacksRows = expired + refused === 0 && (await hasFewerRows(client, database));
    if (size.isAboveLimit || wasCut || lacksRows)
      problems.push(
        `database ${name} has max_size ${limit}, so it loses its oldest rows; raise the limit and restore again`,
      );
  }
  return problems;
}

async function sizeOf(
  client: SqlClient,
  db: string,
): Promise<{ readonly isAboveLimit: boolean; readonly keptForMs: number }> {
  const catalog = clusterCatalog(client);
  const [clock] = await catalog.rows('select now() as now_ms');
  const rows = await catalog.rows('show sizes');
  const {
    bytes,
    max_size: limit,
    kept_from: keptFrom,
  } = rows.find((row) => row['database'] === db) ?? {};
  return {
    isAboveLimit: Number(bytes) > Number(limit),
    keptForMs: Number(clock!['now_ms']) - Number(keptFrom),
  };
}

async function hasFewerRows(
  client: SqlClient,
  { db, schemas }: SelectedDatabase,
): Promise<boolean> {
  for (const schema of schemas) {
    const dumped = schema.rowFiles.reduce((sum, file) => sum + selectedRows(schema, file), 0);
    const table = printTableName({ db, name: schema.name });
    const [row] = await clusterCatalog(client).rows(`select count(*) as n from ${table}`);
    if (Number(row?.['n'] ?? 0) < dumped) return true;
  }
  return false;
}

/** Sets the limits of the databases that this restore has created, or an interrupted one. Returns a problem for each that the rows exceed. */
export async function restoreLimits({ client, script }: LimitsRestore): Promise<string[]> {
  const due = new Map<string, string>();
  for (const [db, limit] of script.sizeLimits)
    if ((await limitOf(client, db)) === PENDING_LIMIT) due.set(printName(db), limit);
  const problems: string[] = [];
  // Rows take more space in the WAL than in files.
  for (const name of due.keys()) await client.execute(`flush database ${name}`);
  for (const [name, limit] of due) {
    // The warning's remedy is the former limit. A user who follows it must not leave the limit pending.
    await client.execute(`alter database ${name} max_size ${UNREACHABLE_LIMIT}`);
    const { warning } = await client.execute(`alter database ${name} max_size ${limit}`);
    if (warning !== undefined) problems.push(warning);
  }
  return problems;
}

async function limitOf(client: SqlClient, db: string): Promise<string | undefined> {
  const options = await furtherOptions(clusterCatalog(client), db);
  return options
    .find(([name]) => name === 'max_size')?.[1]
    .toString()
    .toUpperCase();
}
