/** Creates and extends the databases and tables of a restore, once it is known that they will hold every value. */
import type { SqlClient } from '@tdnode/client';
import { TaosError, type SqlDialect } from '@tdnode/common';
import { DumpError } from '../dump-error.ts';
import { planRestore, type Planning, type RestorePlan, type SchemaPlan } from './plan-restore.ts';

const CONFLICTS_SHOWN = 20;
/** Dialect 2 refuses TIMESTAMP tags. */
const TABLE_DIALECT = 3;

/** Runs `dbs.sql` and the alterations; throws DumpError with all conflicts. */
export async function restoreSchema(
  planning: Planning,
  print: (line: string) => void,
): Promise<readonly SchemaPlan[]> {
  const { client, script } = planning;
  // The effect of other statements is known only after they have run.
  let plan = script.hasOtherStatements ? undefined : await planRestore(planning);
  if (plan !== undefined) requireNoConflict(plan, 'nothing was changed');
  for (const { place, sql, creates } of script.statements)
    if (creates === undefined || plan?.existing.has(creates) !== true)
      await run(
        client,
        sql,
        place,
        creates !== undefined && 'tables' in creates ? TABLE_DIALECT : 2,
      );
  if (plan === undefined || script.hasEditedTables) {
    plan = await planRestore(planning);
    requireNoConflict(plan, 'dbs.sql was run, but no rows were written');
  }
  for (const sql of plan.schemas.flatMap(({ alterations }) => alterations)) {
    await run(client, sql, sql, TABLE_DIALECT);
    print(sql);
  }
  return plan.schemas;
}

function requireNoConflict({ conflicts }: RestorePlan, state: string): void {
  if (conflicts.length === 0) return;
  const lines = conflicts.slice(0, CONFLICTS_SHOWN);
  if (conflicts.length > lines.length) lines.push(`and ${conflicts.length - lines.length} more`);
  throw new DumpError(`the dump cannot be restored exactly; ${state}:\n  ${lines.join('\n  ')}`);
}

async function run(
  client: SqlClient,
  sql: string,
  place: string,
  dialect: SqlDialect,
): Promise<void> {
  try {
    await client.execute(sql, { dialect });
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    const detail = error.detail === undefined ? '' : `: ${error.detail}`;
    throw new DumpError(`${place}: ${error.message}${detail}`);
  }
}
