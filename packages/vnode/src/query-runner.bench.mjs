// Shared by the benchmarks: plans SQL and runs it over a scan as a dnode does, in one thread.
import { planSelect, runFragment, runPlan } from '@tdnode/query';
import { parseStatement } from '@tdnode/sql';

const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;

/**
 * Returns a function that runs a select over `scan` and returns its row count. `table` resolves
 * names; `now` is in ms.
 */
export function queryRunner(scan, { table, now }) {
  const environment = {
    table: (_, name) => table(name),
    vgroups: () => [2],
    db: 'b',
    user: 'root',
    dialect: 2,
    version: '2.1.2.0',
    precision: 'ms',
    timeZone: { name: 'UTC', offsetMs: () => 0 },
    now,
    keepColumnName: false,
    memoryBudgetBytes: 256 << 20,
  };
  const stream = async function* (fragment) {
    for (const bytes of runFragment(fragment, scan)) if (bytes !== undefined) yield bytes;
  };
  const host = { open: ({ fragment }) => stream(fragment), pause: async () => {} };
  return async (sql) => {
    let rows = 0;
    for await (const batch of runPlan(planSelect(parseStatement(sql), environment), host))
      rows += batch.rows;
    return rows;
  };
}

/** Runs each query, or `only` one, `rounds` times and prints its CPU time. */
export async function measure(run, queries, { only, rounds }) {
  for (const [name, sql] of Object.entries(queries)) {
    if (only !== 'all' && name !== only) continue;
    const took = [];
    let rows = 0;
    for (let round = 0; round < rounds; round++) {
      const start = cpuMs();
      rows = await run(sql);
      took.push(cpuMs() - start);
    }
    const sorted = took.toSorted((a, b) => a - b);
    const [first, median, least] = [took[0], sorted[rounds >> 1], sorted[0]].map((ms) =>
      ms.toFixed(2).padStart(8),
    );
    console.log(
      `${name.padEnd(9)} first ${first}, median ${median}, least ${least} CPU ms, ${rows} rows`,
    );
  }
}
