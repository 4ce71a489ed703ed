/** Writes the rows of a dump into tables that exist, and skips the files that an interrupted restore has finished. */
import * as fs from 'node:fs';
import type { SqlClient } from '@tdnode/client';
import type { RowWrite, RowsWritten } from '@tdnode/contracts';
import type { RestoreCommand } from '../arguments.ts';
import { DumpError } from '../dump-error.ts';
import { checkedGroups } from '../format/checked-groups.ts';
import type { FileRecord } from '../format/manifest.ts';
import type { Output } from '../report/output.ts';
import { Progress } from '../report/progress.ts';
import { selectedRows, schemasAndStates, type Selection } from '../selection.ts';
import { readTarget, type TargetDatabase } from '../target/read-target.ts';
import { runWorkers } from '../workers.ts';
import type { SchemaPlan } from './plan-restore.ts';
import { RestoreState, fingerprintOf } from './restore-state.ts';
import { RowSender, RowTally, type FileWrite } from './row-sender.ts';

/** The inputs of `restoreRows`. */
export interface RowsRestore {
  readonly client: SqlClient;
  readonly command: RestoreCommand;
  readonly selection: Selection;
  readonly output: Output;
}

interface FileTask {
  readonly plan: SchemaPlan;
  readonly record: FileRecord;
  readonly fingerprint: string;
}

/** The tally includes the rows of an interrupted restore that this one resumes. */
export async function restoreRows(
  plans: readonly SchemaPlan[],
  restore: RowsRestore,
): Promise<RowTally> {
  const { client, command, selection, output } = restore;
  const state = new RestoreState(command, output.warn);
  const tally = new RowTally();
  const all = await tasksOf(plans, restore);
  const tasks = all.filter(({ plan, record, fingerprint }) => {
    const isDone = state.isDone(record.file, fingerprint);
    if (isDone) tally.rows += selectedRows(plan.schema, record);
    return !isDone;
  });
  if (tasks.length < all.length)
    output.print(
      `resuming: ${all.length - tasks.length} of ${all.length} files are already restored`,
    );
  const progress = new Progress('dump in', tasks.length);
  const limits = { rows: command.rowsPerStatement, bytes: command.maxSqlBytes };
  const senders = Array.from({ length: command.threads }, (_, dnodeIndex) => {
    const write = async (rows: RowWrite): Promise<RowsWritten> => {
      const ruled: RowWrite = command.overwrites ? { ...rows, rule: 'overwrite' } : rows;
      const written = await client.writeRows(ruled, { dnodeIndex });
      progress.addRows(written.rows);
      return written;
    };
    return new RowSender(write, limits, tally);
  });
  await runWorkers(command.threads, tasks, async ({ plan, record, fingerprint }, worker) => {
    const { schema, match } = plan;
    const file: FileWrite = {
      db: schema.db,
      precision: schema.database.precision,
      columns: match.columns.map(({ dumped, target }) => ({
        name: target.name,
        type: dumped.type,
      })),
      tables: schema.tables,
      onDone(isStored) {
        if (isStored) state.add(record.file, fingerprint);
        progress.addFile();
      },
    };
    for await (const group of checkedGroups(selection.dump, record, schema.def.columns))
      await senders[worker]!.add(file, group);
    senders[worker]!.endFile(file);
  });
  await runWorkers(senders.length, senders, (sender) => sender.finish());
  progress.stop();
  state.remove();
  return tally;
}

/** Throws DumpError if a file of the selection is missing or truncated. */
export function requireFiles(selection: Selection): void {
  for (const record of schemasAndStates(selection).flatMap(({ rowFiles }) => rowFiles)) {
    const file = selection.dump.pathOf(record);
    const size = fs.statSync(file, { throwIfNoEntry: false })?.size;
    if (size === undefined) throw new DumpError(`${file} is missing`);
    if (size < record.bytes)
      throw new DumpError(`${file} is damaged: it has ${size} bytes, it had ${record.bytes}`);
  }
}

async function tasksOf(
  plans: readonly SchemaPlan[],
  { client, selection }: RowsRestore,
): Promise<FileTask[]> {
  const targets = new Map<string, TargetDatabase | undefined>();
  for (const { db } of selection.databases) targets.set(db, await readTarget(client, db));
  return plans.flatMap((plan) => {
    const { db, tables, rowFiles } = plan.schema;
    const columns = plan.match.columns.map(({ target }) => target.name);
    return rowFiles.map((record) => {
      const destinations = record.tables.flatMap(({ name, crc }) => {
        const target = tables.get(name);
        if (target === undefined) return [];
        return [name, crc, target, targets.get(db)?.tables.get(target)?.identity ?? ''];
      });
      return { plan, record, fingerprint: fingerprintOf([db, ...columns, ...destinations]) };
    });
  });
}
