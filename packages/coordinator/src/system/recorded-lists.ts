/** `show` and `describe` in dialect 3.3, which have the columns of TDengine 3.3.6. */
import { SqlType, type Batch } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import { stringVector } from '@tdnode/query';
import { printLiteral, type SelectStatement, type Show, type Statement } from '@tdnode/sql';
import { parseSelect } from '../select/parse-select.ts';
import type { SqlResult } from '../sql-service.ts';

const NO_TEXT = 'cast(null as varchar(8))';

const SELECTS: Readonly<Partial<Record<Show['what'], string>>> = {
  cluster: '* from information_schema.ins_cluster',
  connections: '* from performance_schema.perf_connections',
  consumers: '* from performance_schema.perf_consumers',
  databases: 'name from information_schema.ins_databases',
  dnodes: '* from information_schema.ins_dnodes',
  mnodes: '* from information_schema.ins_mnodes',
  queries: '* from performance_schema.perf_queries',
  streams: 'stream_name, status, message from information_schema.ins_streams',
  subscriptions: '* from information_schema.ins_subscriptions',
  topics: 'topic_name from information_schema.ins_topics',
  users: '* from information_schema.ins_users',
  variables: `name, \`value\`, ${NO_TEXT} as scope, ${NO_TEXT} as category, ${NO_TEXT} as info from information_schema.ins_configs`,
  vgroups: '* from information_schema.ins_vgroups',
};

/** The select that answers a `show`; undefined if the mnode answers or refuses it. */
export async function selectOfShow(
  { what, db: named, table, omitsSystem }: Show,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement | undefined> {
  const select = SELECTS[what];
  if (select === undefined || omitsSystem === true) return undefined;
  if (what !== 'vgroups') return parseSelect(`select ${select}`);
  const db = named ?? session.db;
  if (db === undefined || table !== undefined || (await mnode.database(db)) === undefined)
    return undefined;
  return parseSelect(
    `select ${select} where db_name = ${printLiteral({ form: 'string', text: db })}`,
  );
}

/** These lists have only names. A select would hold all of them in memory, which may be millions. */
const NAME_COLUMNS: Readonly<Partial<Record<Show['what'], string>>> = {
  'child tables': 'table_name',
  databases: 'name',
  'normal tables': 'table_name',
  stables: 'stable_name',
  tables: 'table_name',
};

/** TDnode chooses the codecs for each block, so these are empty. */
const CODEC_COLUMNS = ['encode', 'compress', 'level'].map((name) => ({
  name,
  type: SqlType.BINARY,
  bytes: 1,
}));

/** The mnode's result of a statement, with TDengine's columns if it is such a list or `describe`. */
export function withRecordedColumns(statement: Statement, result: SqlResult): SqlResult {
  if (result.kind !== 'rows' || Symbol.asyncIterator in result.batches) return result;
  if (statement.kind === 'describe') {
    const own = result.columns.map((column) => ({ ...column, name: column.name.toLowerCase() }));
    const batches = result.batches.map(({ rows, columns }): Batch => {
      const empty = stringVector(
        Array.from({ length: rows }, () => new Uint8Array(0)),
        rows,
      );
      return { rows, columns: [...columns, ...CODEC_COLUMNS.map(() => empty)] };
    });
    return { ...result, columns: [...own, ...CODEC_COLUMNS], batches };
  }
  const name = statement.kind === 'show' ? NAME_COLUMNS[statement.what] : undefined;
  if (name === undefined) return result;
  return {
    ...result,
    columns: [{ ...result.columns[0]!, name }],
    batches: result.batches.map(({ rows, columns }) => ({ rows, columns: columns.slice(0, 1) })),
  };
}
