/**
 * A restore: schemas, child tables, rows, table options, users, stored statements and size limits.
 * Every step is idempotent.
 */
import type { SqlClient } from '@tdnode/client';
import type { RestoreCommand } from '../arguments.ts';
import { restoreTableOption } from '../catalog/table-options.ts';
import { restoreUsers } from '../catalog/users.ts';
import { DumpError } from '../dump-error.ts';
import { Dump } from '../format/dump.ts';
import type { Outcome, Output } from '../report/output.ts';
import { Progress } from '../report/progress.ts';
import { select, selectedTotals } from '../selection.ts';
import { readTarget } from '../target/read-target.ts';
import { shorterKeep, targetKeepDays } from '../target/retention.ts';
import { SchemaScript } from '../target/schema-script.ts';
import type { SchemaPlan } from './plan-restore.ts';
import { requireFiles, restoreRows, type RowsRestore } from './restore-rows.ts';
import { restoreSchema } from './restore-schema.ts';
import { restoreStatements } from './restore-statements.ts';
import { restoreTags } from './restore-tags.ts';
import { RowTally } from './row-sender.ts';
import { checkStandingLimits, restoreLimits, standingLimits } from './size-limits.ts';

/** Restores the selection, resuming an interrupted restore if there is one. */
export async function runRestore(
  client: SqlClient,
  command: RestoreCommand,
  output: Output,
): Promise<Outcome> {
  const { schemaOnly } = command;
  const dump = new Dump(command.folder);
  if (dump.manifest.scope.format === 'csv')
    throw new DumpError(
      `${command.folder} holds CSV files, which cannot be restored; dump without --csv`,
    );
  const selection = select(dump, command);
  if (!schemaOnly) requireFiles(selection);
  const script = new SchemaScript(selection);
  const restore = { client, command, selection, script, output };
  const plans = await restoreSchema({ client, selection, script, schemaOnly }, output.print);
  const limits = schemaOnly ? [] : await standingLimits(restore);
  await restoreChildren(plans, restore);
  const tally = schemaOnly ? new RowTally() : await restoreRows(plans, restore);
  const { rows, discarded, expired, refused, refusals } = tally;
  for (const warning of dump.warnings) output.warn(warning);
  if (discarded > 0)
    output.warn(
      `discarded ${discarded} row(s) whose timestamps exist already; --overwrite replaces the stored values`,
    );
  const problems = refused > 0 ? [`${refused} row(s) were refused`, ...refusals] : [];
  problems.push(...(await checkExpiry(tally, restore)));
  problems.push(...(await checkStandingLimits(limits, tally, restore)));
  for (const database of selection.databases)
    for (const option of ['comment', 'ttl', 'schema_lock'] as const)
      problems.push(...(await restoreTableOption(client, database, option)));
  const isWhole =
    command.databases === undefined && !selection.hasTableList && command.renames.length === 0;
  // Stored statements need their owners, and grants on views need those views.
  const users = isWhole ? await restoreUsers(client, dump.folder) : undefined;
  problems.push(...(users?.warnings ?? []), ...(await restoreStatements(restore)));
  problems.push(...((await users?.grantTables()) ?? []));
  problems.push(...(await restoreLimits(restore)));
  return { totals: { ...selectedTotals(selection), rows, expired, refused }, problems };
}

/**
 * Returns the problems if rows are too old for the target. Those that the original would have lost by
 * now get only a warning, unless no others are left.
 */
async function checkExpiry(
  { rows, discarded, expired, warning }: RowTally,
  { client, selection, output }: RowsRestore,
): Promise<string[]> {
  const losses: string[] = [];
  if (expired > 0)
    losses.push(
      `skipped ${expired} row(s) older than keep; raise keep and restore again to get them`,
    );
  if (warning !== undefined) losses.push(`in one of the writes, ${warning}`);
  if (losses.length === 0) return [];
  const causes: string[] = [];
  for (const { db, schemas } of selection.databases) {
    const target = await readTarget(client, db);
    if (target === undefined) throw new DumpError(`database ${db} was dropped during the restore`);
    for (const schema of schemas) {
      const cause = shorterKeep(schema, await targetKeepDays(client, schema, target));
      if (cause !== undefined) causes.push(cause);
    }
  }
  if (causes.length > 0 || (expired > 0 && rows + discarded === 0)) return [...losses, ...causes];
  for (const loss of losses) output.warn(loss);
  return [];
}

async function restoreChildren(
  plans: readonly SchemaPlan[],
  { client, command, selection, output }: RowsRestore,
): Promise<void> {
  const supertables = plans.filter(({ schema }) => schema.def.kind === 'stable');
  const progress = new Progress('child tables', supertables.length);
  const restore = { client, dump: selection.dump, replacesTags: command.replacesTags, progress };
  for (const plan of supertables) {
    const differing = await restoreTags(plan, restore);
    if (differing.length === 0) continue;
    const others = differing.length > 1 ? ` and ${differing.length - 1} more tables` : '';
    output.warn(
      `kept the tags of ${differing[0]}${others}, which differ from the dump's; --replace-tags sets them`,
    );
  }
  progress.stop();
}
