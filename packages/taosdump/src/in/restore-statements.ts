/** Creates the stored statements of a dump, after its rows and users. */
import type { SqlClient } from '@tdnode/client';
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import { NO_STREAM_OWNER } from '@tdnode/contracts';
import {
  describePaused,
  describeStored,
  isTransferKind,
  parseStored,
  printName,
  printOrigin,
  printStreamHead,
  printTableName,
  renameStored,
  tablesOf,
  printCreateRollup,
} from '@tdnode/sql';
import type { Rename } from '../arguments.ts';
import { clusterCatalog } from '../catalog/catalog-reader.ts';
import { listStatements, statementOfStream } from '../catalog/statements.ts';
import { DumpError } from '../dump-error.ts';
import type { StatementDef } from '../format/manifest.ts';
import type { Output } from '../report/output.ts';
import { renamed } from '../selection.ts';
import type { RowsRestore } from './restore-rows.ts';
import { RollupRestore } from './rollup-restore.ts';

interface Target {
  readonly client: SqlClient;
  /** Those that it had before the restore. */
  readonly statements: readonly StatementDef[];
}

/**
 * Statements that the cluster already has are kept. Warns of each that differs from the dump
 * afterwards, and returns those that could not be created.
 */
export async function restoreStatements(restore: RowsRestore): Promise<readonly string[]> {
  const { client, output } = restore;
  const { dump, databases, hasTableList, renames } = restore.selection;
  const { streams = [], statements = streams.map(statementOfStream), scope } = dump.manifest;
  // Alert rules may read views. Views need no order, since a restored one is not planned.
  const chosen = statements
    .filter(({ db }) => databases.some(({ def }) => def.name === db))
    .toSorted((a, b) => Number(b.kind === 'view') - Number(a.kind === 'view'));
  if (chosen.length === 0) return [];
  if (hasTableList) {
    output.print(
      'continuous queries, rollups, topics, alerts, sources, pipes and views are restored only with their whole database',
    );
    return [];
  }
  const target = { client, statements: await listStatements(clusterCatalog(client)) };
  const failures: string[] = [];
  const restored: StatementDef[] = [];
  for (const dumped of chosen) {
    try {
      const moved = renameStatement(dumped, renames);
      const rollup = RollupRestore.of(moved, restore);
      const wanted = (await rollup?.plan()) ?? moved;
      const obstacle = await restoreOne(wanted, dumped, target);
      await rollup?.writeStates();
      if (obstacle === undefined) restored.push(wanted);
      else output.warn(`${describeStored(dumped)} is left out, because ${obstacle}`);
    } catch (error) {
      if (!(error instanceof TaosError || error instanceof DumpError)) throw error;
      const detail = error instanceof TaosError ? error.detail : undefined;
      const why = detail === undefined ? error.message : `${error.message} (${detail})`;
      failures.push(`${describeStored(dumped)} was not restored, ${why}: ${dumped.sql}`);
    }
  }
  const after = await listStatements(clusterCatalog(client));
  for (const wanted of restored)
    for (const difference of [...differencesOf(wanted, after), ...staleStrings(wanted, renames)])
      output.warn(`${describeStored(wanted)} ${difference}`);
  for (const wanted of restored)
    if (isTransferKind(wanted.kind) && findIn(target.statements, wanted) === undefined)
      output.warn(describePaused(wanted));
  await warnOfUnreadableViews(client, restored, output);
  if (scope.tables === undefined) return failures;
  // A dump of selected tables also lists the statements of other tables, so failures are expected.
  for (const failure of failures) output.print(failure);
  return [];
}

/** A view is restored even if its tables are not in the dump. */
async function warnOfUnreadableViews(
  client: SqlClient,
  restored: readonly StatementDef[],
  output: Output,
): Promise<void> {
  for (const { name } of restored.filter(({ kind }) => kind === 'view'))
    await client.execute(`describe ${name}`).catch((error: unknown) => {
      if (!(error instanceof TaosError)) throw error;
      output.warn(`view ${name} cannot be read: ${errorMessageOf(error)}`);
    });
}

/** Returns the reason if the statement is rightly left out, and throws if it cannot be created. */
async function restoreOne(
  wanted: StatementDef,
  dumped: StatementDef,
  target: Target,
): Promise<string | undefined> {
  if (wanted.user === NO_STREAM_OWNER) return 'it has been stopped since its owner was dropped';
  const present = findIn(target.statements, wanted);
  if (present?.db === wanted.db) return undefined;
  if (present?.db === dumped.db) return `the original in ${dumped.db} has its name`;
  if (present !== undefined) throw new DumpError(`its name is taken in ${present.db}`);
  if (wanted.timezone === undefined && readsItself(wanted))
    throw new DumpError('the dump does not say which database it reads');
  const { sql, sessionDb, timezone, dialect, user, created, client } = wanted;
  const settings = { dialect, ...(sessionDb && { db: sessionDb }), ...(timezone && { timezone }) };
  const create = (owner: string | undefined): Promise<unknown> =>
    target.client.execute(printOrigin({ owner, created, client }) + sql, settings);
  try {
    await create(user);
  } catch (error) {
    const ownerErrors: readonly number[] = [ErrorCode.MND_INVALID_USER, ErrorCode.MND_NO_RIGHTS];
    if (!(error instanceof TaosError) || !ownerErrors.includes(error.code)) throw error;
    // A new owner must not restart what a revoke has stopped.
    if (wanted.ownerMayRun === false) return `its owner ${user} was not allowed to run it`;
    await create(undefined);
  }
  if (wanted.isPaused === true)
    await target.client.execute(`pause alert ${printName(wanted.name)}`);
  return undefined;
}

function findIn(
  statements: readonly StatementDef[],
  wanted: StatementDef,
): StatementDef | undefined {
  return statements.find(({ kind, name }) => kind === wanted.kind && name === wanted.name);
}

function readsItself(stored: StatementDef): boolean {
  const statement = parseStored(stored);
  if (statement.kind !== 'createStream') return false;
  const { table, select } = statement;
  return tablesOf(select).some(
    ({ db = stored.sessionDb, name }) => db === table.db && name === table.name,
  );
}

/** How the cluster's statement differs from the dump's, and what had to be assumed. */
function* differencesOf(
  wanted: StatementDef,
  statements: readonly StatementDef[],
): Generator<string> {
  const found = findIn(statements, wanted);
  if (found === undefined) {
    yield 'is missing: it has reached its upper time bound, or its name is taken';
    return;
  }
  const { user, timezone, sessionDb, dialect, sql } = found;
  if (wanted.timezone === undefined)
    yield `runs in the time zone ${timezone} and the database ${sessionDb}; dumps of 0.2.0 and earlier record neither`;
  else if (
    sql !== wanted.sql ||
    timezone !== wanted.timezone ||
    dialect !== wanted.dialect ||
    sessionDb !== wanted.sessionDb
  )
    yield `exists with another text, database, time zone or dialect, and is kept: ${sql}`;
  if (user === NO_STREAM_OWNER) {
    yield 'does not run, since its owner was dropped; create it again';
    return;
  }
  if (user !== (wanted.user ?? user)) yield `belongs to ${user} instead of ${wanted.user}`;
  if (found.ownerMayRun === false)
    yield `does not run until ${user} is granted the rights that it needs`;
}

/** A string is never renamed, since it need not be a table's name. */
function staleStrings({ sql }: StatementDef, renames: readonly Rename[]): string[] {
  if (!/tbname/i.test(sql)) return [];
  return renames
    .filter(
      ({ table }) =>
        table !== undefined && (sql.includes(`'${table}'`) || sql.includes(`"${table}"`)),
    )
    .map(
      ({ table, name }) => `still has the string '${table}', although that table is now ${name}`,
    );
}

/** Stream names are unique in a cluster, so that of a query into a renamed table gets a prefix. */
function renameStatement(dumped: StatementDef, renames: readonly Rename[]): StatementDef {
  const sql = renameStored(dumped, (db, table) => renamed(renames, db, table));
  const sessionDb = dumped.sessionDb && renamed(renames, dumped.sessionDb);
  const moved = { ...dumped, sql, sessionDb, db: renamed(renames, dumped.db) };
  const [before, after] = [parseStored(dumped), parseStored(moved)];
  if (after.kind === 'createView') return { ...moved, name: printTableName(after.table) };
  if (before.kind === 'createRollup' && after.kind === 'createRollup') {
    // A base is no table, and keeps its name. `since` belongs to the states, and is set with them.
    const on = { db: moved.db, name: (after.functions === undefined ? before : after).on.name };
    const name = printTableName({ db: moved.db, name: after.name });
    return { ...moved, name, sql: printCreateRollup({ ...after, on, since: undefined }) };
  }
  if (before.kind !== 'createStream' || after.kind !== 'createStream') return moved;
  const table = printTableName(after.table);
  if (table === printTableName(before.table)) return moved;
  if (after.options === undefined) return { ...moved, name: table };
  const name = `${table.replaceAll(/\W+/g, '_')}_${dumped.name}`;
  const head = printStreamHead({ ...after, options: { ...after.options, name } });
  return { ...moved, name, sql: `${head} as ${sql.slice(after.select.start)}` };
}
