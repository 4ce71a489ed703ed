/**
 * Sets a new database's `max_size` after its rows. A limit that is set on a larger database warns and
 * waits five minutes, whereas one that the rows outgrow removes the oldest at once.
 */
import type { SqlClient } from '@tdnode/client';
import { printName } from '@tdnode/sql';
import { clusterCatalog } from '../catalog/catalog-reader.ts';
import { furtherOptions } from '../catalog/read-catalog.ts';
import type { Output } from '../report/output.ts';
import type { Selection } from '../selection.ts';
import { PENDING_LIMIT, type SchemaScript } from '../target/schema-script.ts';

/** Stands for no limit, since a database whose `keep` is below its `days` must have one. */
const UNREACHABLE_LIMIT = '900TB';

/** What both steps need of a restore. */
export interface LimitsRestore {
  readonly client: SqlClient;
  readonly selection: Selection;
  readonly script: SchemaScript;
  readonly output: Output;
}

/** Warns of each database whose limit is in force already. A restore does not lift it, because it may protect a disk. */
export async function warnOfStandingLimits({
  client,
  selection,
  output,
}: LimitsRestore): Promise<void> {
  for (const { db } of selection.databases) {
    const limit = await limitOf(client, db);
    if (limit === undefined || limit === PENDING_LIMIT || limit === UNREACHABLE_LIMIT) continue;
    output.warn(
      `database ${printName(db)} has max_size ${limit}, so it loses its oldest rows at once if the restored ones do not fit`,
    );
  }
}

/** Sets the limits of the databases that this restore has created, or an interrupted one. */
export async function restoreLimits({ client, script, output }: LimitsRestore): Promise<void> {
  const due = new Map<string, string>();
  for (const [db, limit] of script.sizeLimits)
    if ((await limitOf(client, db)) === PENDING_LIMIT) due.set(printName(db), limit);
  if (due.size === 0) return;
  // Rows take more space in the WAL than in files.
  for (const name of due.keys()) await client.execute(`flush database ${name}`);
  for (const [name, limit] of due) {
    // The warning's remedy is the former limit. A user who follows it must not leave the limit pending.
    await client.execute(`alter database ${name} max_size ${UNREACHABLE_LIMIT}`);
    const { warning } = await client.execute(`alter database ${name} max_size ${limit}`);
    if (warning !== undefined) output.warn(warning);
  }
}

async function limitOf(client: SqlClient, db: string): Promise<string | undefined> {
  const options = await furtherOptions(clusterCatalog(client), db);
  return options
    .find(([name]) => name === 'max_size')?.[1]
    .toString()
    .toUpperCase();
}
