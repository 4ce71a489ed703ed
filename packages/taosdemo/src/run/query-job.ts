/** A query run: workers repeat statements, and the rate and latencies are reported. */
import { createWriteStream, type WriteStream } from 'node:fs';
import type { CollectedRows } from '@tdnode/client';
import { JobError } from '../job-error.ts';
import type { QueryJob, QueryStatement } from '../job.ts';
import { Latencies } from '../report/latencies.ts';
import type { Transport } from './transport.ts';
import type { Run } from './run.ts';
import { pause, runWorkers, shareOf } from './workers.ts';

/** Replaced by each child table's name. */
export const TABLE_PLACEHOLDER = 'xxxx';

interface QueryContext {
  readonly job: QueryJob;
  readonly transport: Transport;
  readonly run: Run;
  readonly latencies: Latencies;
  readonly results: ResultFiles;
}

/** Runs a query job and prints its summary, also after a failure. */
export async function runQueryJob(job: QueryJob, run: Run): Promise<void> {
  if (job.specified === undefined && job.eachTable === undefined) {
    throw new JobError('the file has neither specified_table_query nor super_table_query');
  }
  const started = performance.now();
  const results = new ResultFiles();
  const transport = run.transports.get(job.via);
  const context: QueryContext = { job, transport, run, latencies: new Latencies(), results };
  try {
    if (job.specified !== undefined) await runSpecified(job.specified, context);
    if (job.eachTable !== undefined) await runForEachTable(job.eachTable, context);
  } finally {
    await results.close();
    report(context, (performance.now() - started) / 1000);
  }
}

/** Runs each statement on `concurrent` workers of its own. */
async function runSpecified(
  { statements, concurrent, intervalMs }: NonNullable<QueryJob['specified']>,
  context: QueryContext,
): Promise<void> {
  const { stop } = context.run;
  await runWorkers(statements.length * concurrent, stop, async (worker, shouldContinue) => {
    const statement = statements[Math.floor(worker / concurrent)]!;
    for (let time = 0; time < context.job.times && shouldContinue(); time++) {
      const started = performance.now();
      await runQuery(statement, statement.sql, { context, worker });
      await waitForInterval(started, intervalMs);
    }
  });
}

/**
 * Runs all statements for each child table of a supertable, with the tables divided among the
 * workers.
 */
async function runForEachTable(
  { supertable, statements, threads, intervalMs }: NonNullable<QueryJob['eachTable']>,
  context: QueryContext,
): Promise<void> {
  const { job, transport, run } = context;
  const { rows } = await transport.query(`select tbname from ${job.database}.${supertable}`, {
    dnodeIndex: 0,
  });
  const workers = Math.min(threads, Math.max(1, rows.length));
  await runWorkers(workers, run.stop, async (worker, shouldContinue) => {
    const [from, to] = shareOf(rows.length, worker, workers);
    for (let time = 0; time < job.times; time++) {
      const started = performance.now();
      for (let table = from; table < to && shouldContinue(); table++) {
        for (const statement of statements) {
          const sql = statement.sql.replaceAll(TABLE_PLACEHOLDER, String(rows[table]![0]));
          await runQuery(statement, sql, { context, worker });
        }
      }
      if (shouldContinue()) await waitForInterval(started, intervalMs);
    }
  });
}

async function runQuery(
  statement: QueryStatement,
  sql: string,
  { context, worker }: { readonly context: QueryContext; readonly worker: number },
): Promise<void> {
  const started = performance.now();
  const result = await context.transport.query(sql, {
    dnodeIndex: worker,
    db: context.job.database,
  });
  context.latencies.add(performance.now() - started);
  if (statement.result !== undefined)
    context.results.append(`${statement.result}-${worker}`, result);
}

async function waitForInterval(started: number, intervalMs: number): Promise<void> {
  const left = intervalMs - (performance.now() - started);
  if (left > 0) await pause(left);
}

function report({ latencies, run }: QueryContext, seconds: number): void {
  const rate = seconds > 0 ? latencies.count / seconds : 0;
  const { terminal } = run;
  terminal.line('');
  terminal.line(
    `completed total queries: ${latencies.count}, the QPS of all threads: ${rate.toFixed(3)}`,
  );
  if (latencies.count === 0) return;
  const at = (share: number): string => `${latencies.percentile(share).toFixed(2)}ms`;
  terminal.line(
    `query delay, avg: ${latencies.meanMs.toFixed(2)}ms, max: ${latencies.maxMs.toFixed(2)}ms, min: ` +
      `${latencies.minMs.toFixed(2)}ms, p50: ${at(0.5)}, p90: ${at(0.9)}, p95: ${at(0.95)}, p99: ${at(0.99)}`,
  );
}

/** Formats one row for a result file. */
export function resultLine(row: CollectedRows['rows'][number]): string {
  return `${row.map((value) => String(value ?? 'NULL')).join('\t')}\n`;
}

/** Appends result rows, tab-separated, to one file per worker. */
class ResultFiles {
  readonly #files = new Map<string, WriteStream>();
  #failure: Error | undefined;

  append(name: string, { rows }: CollectedRows): void {
    if (this.#failure !== undefined) throw new JobError(this.#failure.message);
    let file = this.#files.get(name);
    if (file === undefined) {
      file = createWriteStream(name, { flags: 'a' });
      file.on('error', (error) => (this.#failure = error));
      this.#files.set(name, file);
    }
    for (const row of rows) file.write(resultLine(row));
  }

  async close(): Promise<void> {
    const closing = [...this.#files.values()].map(
      (file) => new Promise<void>((resolve) => file.end(() => resolve())),
    );
    if (this.#failure === undefined) await Promise.all(closing);
    if (this.#failure !== undefined) throw new JobError(this.#failure.message);
  }
}
