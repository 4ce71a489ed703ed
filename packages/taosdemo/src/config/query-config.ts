/** Parses a 2.1.2 JSON file with `filetype: query` into a job. */
import { transportNameOf } from '../arguments.ts';
import type { QueryJob, QueryStatement } from '../job.ts';
import { JobError } from '../job-error.ts';
import { connectionOf } from './connection-config.ts';
import type { JsonReader } from './json-reader.ts';

/** Reads the whole file. */
export function queryConfig(json: JsonReader): QueryJob {
  const specified = json.object('specified_table_query');
  const eachTable = json.object('super_table_query');
  return {
    kind: 'query',
    connection: connectionOf(json),
    database: json.text('databases'),
    via: transportNameOf(json.text('query_mode', 'taosc'), json.locationOf('query_mode')),
    times: json.integer('query_times', 1, { min: 1 }),
    needsConfirmation: json.isYes('confirm_parameter_prompt', false),
    specified: specified && {
      intervalMs: intervalOf(specified),
      concurrent: specified.integer('concurrent', 1, { min: 1, max: 1000 }),
      statements: statementsOf(specified),
    },
    eachTable: eachTable && {
      supertable: eachTable.text('stblname'),
      intervalMs: intervalOf(eachTable),
      threads: eachTable.integer('threads', 1, { min: 1, max: 1000 }),
      statements: statementsOf(eachTable),
    },
  };
}

/** Returns the pause between a thread's rounds in ms. As in 2.1.2, the file gives seconds. */
function intervalOf(json: JsonReader): number {
  return json.integer('query_interval', 0) * 1000;
}

/** Reads a section's `sqls` list. */
export function statementsOf(json: JsonReader): readonly QueryStatement[] {
  return json.objects('sqls').map((one) => {
    const sql = one.text('sql').trim();
    if (sql === '') throw new JobError(`${one.locationOf('sql')} is empty`);
    const result = one.text('result', '');
    return { sql, result: result === '' ? undefined : result };
  });
}
