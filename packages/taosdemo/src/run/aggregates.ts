import type { TableFamily } from './create.ts';
import type { Run } from './run.ts';

/**
 * `-x`: runs and times 2.1.2's aggregate queries, over the first normal table, or over the
 * supertable with and without a tag filter.
 */
export async function runAggregates(
  family: TableFamily,
  { transports, terminal, stop }: Run,
): Promise<void> {
  const { job, db } = family;
  const transport = transports.get(job.via);
  const first = job.columns[0]!.name;
  const functions = [
    '*',
    'count(*)',
    ...['avg', 'sum', 'max', 'min', 'first', 'last'].map((f) => `${f}(${first})`),
  ];
  const isText = job.columns[0]!.type === 'BINARY' || job.columns[0]!.type === 'NCHAR';
  const selected = isText ? ['*', 'count(*)', `first(${first})`, `last(${first})`] : functions;
  const conditions = job.isNormal ? [''] : ['', ` where ${job.tags[0]!.name} = 1`];
  const from = job.isNormal ? family.name(0) : `${db}.${job.supertable}`;
  for (const condition of conditions) {
    terminal.line(condition === '' ? `Querying ${from}` : `Where condition:${condition.slice(6)}`);
    terminal.line('|           select |         rows |  QLatency(ms) |');
    for (const one of selected) {
      if (stop.isRequested) return;
      // The first 100,000 rows are enough to measure the read rate.
      const limit = one === '*' ? ' limit 100000' : '';
      const started = performance.now();
      const { rows } = await transport.query(`select ${one} from ${from}${condition}${limit}`, {
        dnodeIndex: 0,
      });
      const ms = (performance.now() - started).toFixed(2);
      terminal.line(
        `| ${one.padStart(16)} | ${String(rows.length).padStart(12)} | ${ms.padStart(13)} |`,
      );
    }
    terminal.line('');
  }
}
