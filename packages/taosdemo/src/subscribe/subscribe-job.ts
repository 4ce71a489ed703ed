/** A subscribe run: workers that each consume their subscriptions, once per interval. */
import type { QueryStatement, SubscribeJob, SubscriptionSet } from '../job.ts';
import { JobError } from '../job-error.ts';
import { TABLE_PLACEHOLDER } from '../run/query-job.ts';
import type { Run } from '../run/run.ts';
import { pause, runWorkers, shareOf } from '../run/workers.ts';
import { Subscription, type SubscriptionPlan, type Worker } from './subscription.ts';

/** The subscriptions of one worker. */
interface Assignment {
  readonly label: string;
  readonly set: SubscriptionSet;
  readonly plans: readonly SubscriptionPlan[];
}

/** How soon a waiting worker notices Ctrl-C or a failure. */
const CHECK_MS = 100;
/** The minimum time that a resumed subscription gets to catch up before its first consume ends. */
const CATCH_UP_MS = 1000;

/** Runs until all workers have reached `endAfterConsume`, or until Ctrl-C. */
export async function runSubscribeJob(job: SubscribeJob, run: Run): Promise<void> {
  const assignments = [...specifiedAssignments(job), ...(await tableAssignments(job, run))];
  let total = 0;
  try {
    await runWorkers(assignments.length, run.stop, async (number, shouldContinue) => {
      const assignment = assignments[number]!;
      let rows = 0;
      const onRows = (count: number): void => {
        rows += count;
        total += count;
      };
      const worker: Worker = { job, set: assignment.set, run, number, shouldContinue, onRows };
      await consumeAll(assignment.plans, worker, (consume) => {
        if (rows > 0 || consume === 1)
          run.terminal.line(`${assignment.label}: consume ${consume}, ${rows} row(s)`);
        rows = 0;
      });
    });
  } finally {
    run.terminal.line(`consumed total rows: ${total}`);
  }
}

function specifiedAssignments({ specified: set }: SubscribeJob): Assignment[] {
  if (set === undefined) return [];
  return Array.from({ length: set.statements.length * set.workers }, (_, worker) => {
    const statement = set.statements[Math.floor(worker / set.workers)]!;
    const plan = { name: String(worker), sql: statement.sql, result: resultOf(statement, worker) };
    return { label: `specified_table_query worker ${worker}`, set, plans: [plan] };
  });
}

/** Each statement has its own workers, which divide the child tables among them. */
async function tableAssignments(job: SubscribeJob, run: Run): Promise<Assignment[]> {
  const { eachTable: set, database } = job;
  if (set === undefined || set.statements.length === 0) return [];
  const listing = `select tbname from ${database}.${set.supertable}`;
  const { rows } = await run.transports.get('taosc').query(listing, { dnodeIndex: 0 });
  const tables = rows.map(([name]) => String(name)).toSorted();
  if (tables.length === 0)
    throw new JobError(`super_table_query: ${database}.${set.supertable} has no subtables`);
  const workers = Math.min(set.workers, tables.length);
  return Array.from({ length: set.statements.length * workers }, (_, worker) => {
    const index = Math.floor(worker / workers);
    const statement = set.statements[index]!;
    const plans = tables
      .slice(...shareOf(tables.length, worker % workers, workers))
      .map((table) => ({
        name: `${index}-${table}`,
        sql: statement.sql.replaceAll(TABLE_PLACEHOLDER, table),
        result: resultOf(statement, worker),
      }));
    return { label: `super_table_query worker ${worker}`, set, plans };
  });
}

function resultOf({ result }: QueryStatement, worker: number): string | undefined {
  return result === undefined ? undefined : `${result}-${worker}`;
}

/** The first consume after subscribing has the stored rows, and each later one the rows of one interval. */
async function consumeAll(
  plans: readonly SubscriptionPlan[],
  worker: Worker,
  onConsumed: (consume: number) => void,
): Promise<void> {
  const { set, shouldContinue } = worker;
  let consumed = 0;
  while (consumed < set.endAfter && shouldContinue()) {
    const subscriptions = plans.map((plan) => new Subscription(plan, worker));
    const last = Math.min(set.endAfter, consumed + set.resubscribeAfter);
    try {
      for (const subscription of subscriptions) if (shouldContinue()) await subscription.open();
      if (subscriptions.some(({ isResumed }) => isResumed))
        await receive(subscriptions, Math.max(set.intervalMs, CATCH_UP_MS), shouldContinue);
      for (onConsumed(++consumed); consumed < last && shouldContinue(); onConsumed(++consumed))
        await receive(subscriptions, set.intervalMs, shouldContinue);
    } finally {
      await Promise.all(subscriptions.map((subscription) => subscription.close()));
    }
    for (const subscription of subscriptions) subscription.check();
  }
}

/** Lets rows arrive for `ms`; throws the failure of a subscription. */
async function receive(
  subscriptions: readonly Subscription[],
  ms: number,
  shouldContinue: () => boolean,
): Promise<void> {
  const end = performance.now() + ms;
  do {
    await pause(Math.min(CHECK_MS, Math.max(1, end - performance.now())));
    for (const subscription of subscriptions) subscription.check();
  } while (shouldContinue() && performance.now() < end);
}
