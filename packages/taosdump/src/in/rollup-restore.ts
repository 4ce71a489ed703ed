import { collectRows, type SqlClient } from '@tdnode/client';
import {
  MS_PER_DAY,
  stateSupertableName,
  stateTableName,
  ticksPerSecond,
  type Precision,
} from '@tdnode/common';
import {
  millisecondsOf,
  parseStored,
  printCreateRollup,
  printName,
  printTableName,
  type CreateRollup,
} from '@tdnode/sql';
import { clusterCatalog, type CatalogRow } from '../catalog/catalog-reader.ts';
import { DumpError } from '../dump-error.ts';
import { checkedGroups } from '../format/checked-groups.ts';
import type { StatementDef } from '../format/manifest.ts';
import type { RowGroup } from '../format/parquet-reader.ts';
import { renamed, type SelectedSchema } from '../selection.ts';
import type { RowsRestore } from './restore-rows.ts';
import { RowSender, RowTally } from './row-sender.ts';

const TABLES_PER_WRITE = 2000;

/** The first window for which the cluster has rows. `startMs` is infinite if it has none. */
interface FirstWindow {
  readonly startMs: number;
  readonly rows: number;
}

/**
 * Restores one rollup, after the rows of its source and the states of its base. The cluster computes
 * the windows whose rows it has. The earlier ones get their states from the dump, and the clause
 * `since` keeps the cluster from computing them again.
 */
export class RollupRestore {
  readonly #restore: RowsRestore;
  readonly #stored: StatementDef;
  readonly #rollup: CreateRollup;
  readonly #states: SelectedSchema;

  /** Undefined unless the statement, with its names in the cluster, is a rollup with states to restore. */
  static of(stored: StatementDef, restore: RowsRestore): RollupRestore | undefined {
    if (stored.kind !== 'tsma' || restore.command.schemaOnly) return undefined;
    const table = stateSupertableName(parseRollup(stored.sql).name);
    const database = restore.selection.databases.find(({ db }) => db === stored.db)!;
    const states = database.states.find(({ def }) => def.name === table);
    return states && new RollupRestore(stored, states, restore);
  }

  private constructor(stored: StatementDef, states: SelectedSchema, restore: RowsRestore) {
    this.#restore = restore;
    this.#stored = stored;
    this.#rollup = parseRollup(stored.sql);
    this.#states = states;
  }

  /** Returns the statement to create. Throws DumpError if an existing rollup cannot take the states. */
  async plan(): Promise<StatementDef> {
    const present = await this.#find(this.#rollup.name);
    // An interrupted restore has chosen the time already.
    const since = sinceOf(present) ?? (await this.#endOfLostRows());
    const sql = printCreateRollup({ ...this.#rollup, since });
    const isSame = present?.['create_sql'] === sql && present['timezone'] === this.#stored.timezone;
    if (present === undefined || since === undefined || isSame) return { ...this.#stored, sql };
    throw new DumpError(
      'the dump has states of expired rows, which the existing rollup cannot take; if that lacks them, drop it and restore again',
    );
  }

  /** Writes the states that the rollup, which now exists, does not compute. Existing ones stay. */
  async writeStates(): Promise<void> {
    const { client, command } = this.#restore;
    const { db, database, def } = this.#states;
    const { precision } = database;
    const created = await this.#find(this.#rollup.name);
    const since = sinceOf(created);
    if (since === undefined) return;
    const tables = await this.#createTables(Number(created!['uid']));
    const file = { db, precision, columns: def.columns, tables, onDone: () => undefined };
    const tally = new RowTally();
    const limits = { rows: command.rowsPerStatement, bytes: command.maxSqlBytes };
    const sender = new RowSender(
      (rows) => client.writeRows({ ...rows, rule: 'ignore' }),
      limits,
      tally,
    );
    for await (const group of this.#groups())
      await sender.add(file, rowsBefore(group, since, precision));
    await sender.finish();
    if (tally.refused > 0)
      throw new DumpError(`${tally.refused} state(s) were refused, such as ${tally.refusals[0]}`);
  }

  /** The time in ms before which dumped windows have more rows than the cluster, if any has. */
  async #endOfLostRows(): Promise<number | undefined> {
    const first = await this.#firstWindow();
    let lastEarlierMs = -Infinity;
    let dumpedRows = 0;
    for await (const {
      columns: [starts, counts],
      rows,
    } of this.#groups())
      for (let row = 0; row < rows; row++) {
        const startMs = msOf(starts![row], this.#states.database.precision);
        if (startMs < first.startMs) lastEarlierMs = Math.max(lastEarlierMs, startMs);
        if (startMs === first.startMs) dumpedRows += Number(counts![row]);
      }
    if (dumpedRows > first.rows) return first.startMs + 1;
    return lastEarlierMs === -Infinity ? undefined : lastEarlierMs + 1;
  }

  /** A recursive rollup is computed from its base, whose restored states may reach further back than the rows. */
  async #firstWindow(): Promise<FirstWindow> {
    const { on, functions } = this.#rollup;
    const base = functions === undefined ? await this.#find(on.name) : undefined;
    if (sinceOf(base) !== undefined)
      return this.#firstWindowOf(stateSupertableName(on.name), 'sum(s0)');
    return this.#firstWindowOf(String(base?.['table_name'] ?? on.name), 'count(*)');
  }

  async #firstWindowOf(name: string, counted: string): Promise<FirstWindow> {
    const { client } = this.#restore;
    const { db, dialect, timezone = 'UTC' } = this.#stored;
    const { amount, unit } = this.#rollup.interval;
    const firstRow = async (sql: string): Promise<readonly unknown[]> =>
      (await collectRows(await client.execute(sql, { dialect, timezone }))).rows[0] ?? [];
    const table = printTableName({ db, name });
    const [oldest = null] = await firstRow(`select first(_c0) from ${table}`);
    if (oldest === null) return { startMs: Infinity, rows: 0 };
    const precision = await precisionOf(client, db);
    // The bound only saves work. Twice the width allows for long days and months.
    const widthMs =
      millisecondsOf({ amount, unit }) ?? amount * (unit === 'y' ? 365 : 30) * MS_PER_DAY;
    const end = new Date(msOf(oldest, precision) + 2 * widthMs).toISOString();
    const [start, rows] = await firstRow(
      `select _wstart, ${counted} from ${table} where _c0 < '${end}' interval(${amount}${unit})`,
    );
    // The oldest rows may have expired between the two selects.
    if (start === undefined) return this.#firstWindowOf(name, counted);
    return { startMs: msOf(start, precision), rows: Number(rows) };
  }

  /** Returns the new name of each dumped state table. */
  async #createTables(supertableUid: number): Promise<Map<string, string>> {
    const { client, selection } = this.#restore;
    const { db, database, def, tagsFile } = this.#states;
    const listed = await clusterCatalog(client).rows(`show ${printName(db)}.tables`);
    const uidByName = new Map(listed.map((row) => [String(row['table_name']), Number(row['uid'])]));
    const names = new Map<string, string>();
    for await (const { runs, columns } of checkedGroups(selection.dump, tagsFile!, def.tags)) {
      const wanted = runs.flatMap((run) => {
        const source = Buffer.from(columns[0]![run.from] as Uint8Array).toString();
        const uid = uidByName.get(renamed(selection.renames, database.name, source));
        // The source table was created during the dump, and is not in it.
        if (uid === undefined) return [];
        const name = stateTableName(supertableUid, uid);
        names.set(run.name, name);
        return { name, rows: 0, tags: [uid] };
      });
      while (wanted.length > 0) {
        const tables = wanted.splice(0, TABLES_PER_WRITE);
        const set = {
          db,
          supertable: def.name,
          columns: [],
          tables,
          batch: { rows: 0, columns: [] },
        };
        await client.writeRows({ sets: [set], isPartial: false });
      }
    }
    return names;
  }

  async *#groups(): AsyncGenerator<RowGroup> {
    const { rowFiles, def } = this.#states;
    for (const record of rowFiles)
      yield* checkedGroups(this.#restore.selection.dump, record, def.columns);
  }

  /** A row of `show tsmas`. */
  async #find(name: string): Promise<CatalogRow | undefined> {
    const rows = await clusterCatalog(this.#restore.client).rows(
      `show ${printName(this.#stored.db)}.tsmas`,
    );
    return rows.find((row) => row['tsma_name'] === name);
  }
}

function parseRollup(sql: string): CreateRollup {
  const statement = parseStored({ sql, dialect: 3, sessionDb: undefined });
  if (statement.kind === 'createRollup') return statement;
  throw new DumpError('its text does not create a rollup');
}

function sinceOf(shown: CatalogRow | undefined): number | undefined {
  return shown && parseRollup(String(shown['create_sql'])).since;
}

async function precisionOf(client: SqlClient, db: string): Promise<Precision> {
  const databases = await clusterCatalog(client).rows('show databases');
  return databases.find(({ name }) => name === db)!['precision'] as Precision;
}

/** Exact for the start of a window, which is a whole second. */
function msOf(ticks: unknown, precision: Precision): number {
  return Math.round(Number(ticks) / (ticksPerSecond(precision) / 1000));
}

/** Moves each table's later rows to a run without a name, which `RowSender` skips. */
function rowsBefore(group: RowGroup, endMs: number, precision: Precision): RowGroup {
  const runs = group.runs.flatMap((run) => {
    let end = run.from;
    while (end < run.to && msOf(group.columns[0]![end], precision) < endMs) end++;
    return [
      { ...run, to: end },
      { ...run, name: '', from: end },
    ];
  });
  return { ...group, runs };
}
