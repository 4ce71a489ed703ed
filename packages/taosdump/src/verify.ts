/** Compares files with the manifest (`--check`), and the cluster's tables with the files (`--verify`). */
import type { SqlClient } from '@tdnode/client';
import type { VerifyCommand } from './arguments.ts';
import { DumpError } from './dump-error.ts';
import { checkedGroups } from './format/checked-groups.ts';
import { Dump } from './format/dump.ts';
import type { FileRecord } from './format/manifest.ts';
import type { Outcome, Output } from './report/output.ts';
import { Progress } from './report/progress.ts';
import {
  select,
  selectedTotals,
  schemasAndStates,
  type SelectedSchema,
  type Selection,
} from './selection.ts';
import { compareFile, prepareComparison, type Comparison } from './target/compare.ts';
import { readTarget } from './target/read-target.ts';
import { shorterKeep } from './target/retention.ts';
import { SchemaScript } from './target/schema-script.ts';
import { runWorkers } from './workers.ts';

/** Without `client`, checks the files only. */
export async function verify(
  command: VerifyCommand,
  client: SqlClient | undefined,
  output: Output,
): Promise<Outcome> {
  const dump = new Dump(command.folder);
  const selection = select(dump, command);
  const problems: string[] = [];
  const comparisons = client && (await prepareComparisons(client, selection, problems));
  const files = schemasAndStates(selection).flatMap((schema) =>
    [schema.tagsFile ?? [], schema.rowFiles].flat().map((record) => ({ schema, record })),
  );
  const progress = new Progress(command.kind, files.length);
  let expired = 0;
  const shortKeeps = new Set<string>();
  await runWorkers(command.threads, files, async ({ schema, record }, dnodeIndex) => {
    const comparison = comparisons?.get(schema);
    try {
      if (comparison === undefined) await checkFile(dump, schema, record);
      else {
        const found = await compareFile(comparison, record, { dnodeIndex, progress });
        for (const difference of found.differences) problems.push(difference);
        expired += found.expired;
        const shorter = found.expired > 0 ? shorterKeep(schema, comparison.keepDays) : undefined;
        if (shorter !== undefined) shortKeeps.add(`${shorter}, and lacks rows of the dump`);
      }
    } catch (error) {
      if (!(error instanceof DumpError)) throw error;
      problems.push(error.message);
    }
    progress.addFile();
  });
  progress.stop();
  for (const warning of dump.warnings) output.warn(warning);
  const totals = selectedTotals(selection);
  problems.push(...shortKeeps);
  const uncompared = `${expired} row(s) of the dump are older than keep and were not compared`;
  // The original would have lost such rows too, but a copy without any row proves nothing.
  if (expired > 0 && expired === totals.rows) problems.push(uncompared);
  else if (expired > 0) output.warn(uncompared);
  return { totals: { ...totals, rows: totals.rows - expired, expired }, problems };
}

/** Adds to `problems` the schemas that cannot be compared. */
async function prepareComparisons(
  client: SqlClient,
  selection: Selection,
  problems: string[],
): Promise<ReadonlyMap<SelectedSchema, Comparison>> {
  const script = new SchemaScript(selection, true);
  const comparisons = new Map<SelectedSchema, Comparison>();
  for (const { db, schemas } of selection.databases) {
    const target = await readTarget(client, db);
    if (target === undefined) {
      problems.push(`database ${db} is missing`);
      continue;
    }
    for (const schema of schemas) {
      const subject = { client, dump: selection.dump, schema, target };
      const prepared = await prepareComparison(subject, script.definitionOf(schema));
      if ('match' in prepared) comparisons.set(schema, prepared);
      else problems.push(...prepared);
    }
  }
  return comparisons;
}

async function checkFile(dump: Dump, { def }: SelectedSchema, record: FileRecord): Promise<void> {
  if (record.kind === 'rows' && dump.manifest.scope.format === 'csv') return;
  for await (const _ of checkedGroups(
    dump,
    record,
    record.kind === 'tags' ? def.tags : def.columns,
  ));
}
