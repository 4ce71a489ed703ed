/** `--move`: a dump over REST, its restore, and a comparison of the source, the dump and the cluster. */
import type { SqlClient } from '@tdnode/client';
import type { MoveCommand } from './arguments.ts';
import { clusterCatalog } from './catalog/catalog-reader.ts';
import { Dump } from './format/dump.ts';
import { DumpFolder, type DatabaseDef } from './format/manifest.ts';
import { runRestore } from './in/run-restore.ts';
import { roundingProblems } from './out/rounded-values.ts';
import { requireSameScope, runDump } from './out/run-dump.ts';
import type { Outcome, Output } from './report/output.ts';
import type { DumpSource } from './source/dump-source.ts';
import type { RestClient } from './source/rest-client.ts';
import { countRows } from './source/rest-rows.ts';
import { verify } from './verify.ts';

/** The two ends of a move. */
export interface MoveEnds {
  readonly rest: RestClient;
  readonly source: DumpSource;
  readonly target: SqlClient;
}

/** Each step resumes, so an interrupted move continues when it is run again. */
export async function runMove(
  { rest, source, target }: MoveEnds,
  { dump, restore }: MoveCommand,
  output: Output,
): Promise<Outcome> {
  const { print } = output;
  const earlier = new DumpFolder(dump.folder).readManifest();
  if (earlier?.ended === undefined) {
    const { length: dnodes } = await clusterCatalog(target).rows('show dnodes');
    await runDump(source, dump, print, (database) => withReplicas(database, dnodes, print));
  } else {
    requireSameScope(earlier, dump);
    print(`using the dump of ${earlier.begun}`);
  }
  const restored = await runRestore(target, restore, output);
  const verified = await verify({ ...restore, kind: 'verify' }, target, output);
  const dumped = new Dump(dump.folder);
  const uneven = dump.schemaOnly ? [] : await compareCounts(rest, dumped, print);
  const { omissions = [] } = dumped.manifest;
  return {
    totals: restored.totals,
    problems: [
      ...uneven,
      ...omissions,
      ...roundingProblems(dumped.records),
      ...restored.problems,
      ...verified.problems,
    ],
  };
}

/** A database cannot have more replicas than the cluster has dnodes. */
function withReplicas(database: DatabaseDef, dnodes: number, print: Output['print']): DatabaseDef {
  const options = database.options.map(([name, value]) => {
    if ((name !== 'replica' && name !== 'quorum') || Number(value) <= dnodes)
      return [name, value] as const;
    if (name === 'replica')
      print(
        `${database.name} gets replica ${dnodes} instead of ${value}, because the cluster has no more dnodes`,
      );
    return [name, dnodes] as const;
  });
  return { ...database, options };
}

/** Counts the source's rows again. `verify` has compared the dump with the cluster. */
async function compareCounts(
  rest: RestClient,
  { manifest, records }: Dump,
  print: Output['print'],
): Promise<string[]> {
  const { scope } = manifest;
  const differences: string[] = [];
  for (const { name: db, tables: schemas } of manifest.databases) {
    const total = { source: 0, copied: 0 };
    for (const { name, columns } of schemas) {
      const tables = records
        .filter((record) => record.kind === 'rows' && record.db === db && record.schema === name)
        .flatMap((record) => record.tables);
      const isWhole = scope.tables?.includes(name) ?? true;
      const parts = isWhole
        ? [{ name, rows: tables.reduce((sum, { rows }) => sum + rows, 0) }]
        : tables;
      for (const { name: table, rows } of parts) {
        const present = await countRows(rest, { db, table, time: columns[0]!.name }, scope);
        total.source += present;
        total.copied += rows;
        if (present !== rows)
          differences.push(
            `the source now has ${present} rows in ${db}.${table}, and ${rows} were copied; to catch up, move again with -S and another folder`,
          );
      }
    }
    print(`${db}: ${total.source} rows in the source, ${total.copied} copied`);
  }
  return differences;
}
