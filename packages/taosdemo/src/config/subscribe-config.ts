/** Parses a TDengine 2.1 JSON file with `filetype: subscribe` into a job. */
import type { SubscribeJob, SubscriptionSet } from '../job.ts';
import { JobError } from '../job-error.ts';
import { connectionOf } from './connection-config.ts';
import type { JsonReader } from './json-reader.ts';
import { statementsOf } from './query-config.ts';

/** Reads the whole file. A key that would have no effect is an error. */
export function subscribeConfig(json: JsonReader): SubscribeJob {
  const specified = json.object('specified_table_query');
  const eachTable = json.object('super_table_query');
  const job: SubscribeJob = {
    kind: 'subscribe',
    connection: connectionOf(json),
    database: json.text('databases'),
    needsConfirmation: json.isYes('confirm_parameter_prompt', false),
    specified: specified && setOf(specified, 'concurrent'),
    eachTable: eachTable && {
      ...setOf(eachTable, 'threads'),
      supertable: eachTable.text('stblname'),
    },
  };
  const [unknown] = json.unknownKeys();
  if (unknown !== undefined) throw new JobError(`${unknown} is not supported in a subscribe file`);
  if ([job.specified, job.eachTable].some((set) => set !== undefined && set.statements.length > 0))
    return job;
  throw new JobError(
    `${json.locationOf('specified_table_query')} or super_table_query must have a statement in sqls`,
  );
}

function setOf(json: JsonReader, workersKey: string): SubscriptionSet {
  const isAsync = json.oneOf('mode', ['sync', 'async'], 'sync') === 'async';
  const consumes = (key: string): number => {
    const count = json.integer(key, -1, { min: -1 });
    if (count < 0) return Infinity;
    if (!isAsync) return count;
    throw new JobError(`${json.locationOf(key)} needs "mode": "sync"; async counts no consumes`);
  };
  return {
    workers: json.integer(workersKey, 1, { min: 1, max: 1000 }),
    intervalMs: json.integer('interval', 10_000),
    restarts: json.isYes('restart', true),
    keepsProgress: json.isYes('keepProgress', false),
    resubscribeAfter: Math.max(1, consumes('resubAfterConsume')),
    endAfter: consumes('endAfterConsume'),
    statements: statementsOf(json),
  };
}
