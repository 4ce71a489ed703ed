/** The lists of dialect 3.3 as selects from its system tables, which have the columns of TDengine 3.3.6. */
import { ErrorCode, ErrorCode3, TaosError, invalidOperation } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import {
  build,
  type Expression,
  type SelectItem,
  type SelectStatement,
  type Show,
  type ShowWhat,
} from '@tdnode/sql';
import { requireRights } from '../access/rights.ts';
import { requireTable } from '../catalog/require-table.ts';

/** The select of a list. By default it has all columns and rows of a table in `information_schema`. */
interface List {
  readonly db?: string;
  readonly table: string;
  readonly items?: readonly (Expression | SelectItem)[];
  readonly where?: Expression;
}

type Lists = Readonly<Partial<Record<ShowWhat, List>>>;

const NAME = build.column('name');
const NO_TEXT = build.cast(build.NULL, 'varchar', 8);

const OF_CLUSTER: Lists = {
  anodes: { table: 'ins_anodes' },
  apps: { db: 'performance_schema', table: 'perf_apps' },
  cluster: { table: 'ins_cluster' },
  connections: { db: 'performance_schema', table: 'perf_connections' },
  consumers: { db: 'performance_schema', table: 'perf_consumers' },
  databases: { table: 'ins_databases', items: [NAME] },
  dnodes: { table: 'ins_dnodes' },
  functions: { table: 'ins_functions', items: [NAME] },
  grants: { table: 'ins_grants' },
  licences: { table: 'ins_grants' },
  mnodes: { table: 'ins_mnodes' },
  qnodes: { table: 'ins_qnodes' },
  queries: { db: 'performance_schema', table: 'perf_queries' },
  snodes: { table: 'ins_snodes' },
  streams: {
    table: 'ins_streams',
    items: ['stream_name', 'status', 'message'].map((name) => build.column(name)),
  },
  subscriptions: { table: 'ins_subscriptions' },
  'system databases': {
    table: 'ins_databases',
    items: [NAME],
    where: build.isNull(build.column('create_time')),
  },
  topics: { table: 'ins_topics', items: [build.column('topic_name')] },
  transactions: { db: 'performance_schema', table: 'perf_trans' },
  users: { table: 'ins_users' },
  variables: {
    table: 'ins_configs',
    items: [
      NAME,
      build.column('value'),
      ...['scope', 'category', 'info'].map((alias) => build.item(NO_TEXT, alias)),
    ],
  },
  vnodes: { table: 'ins_vnodes' },
};

/** 1 for a vgroup that has a leader, otherwise NULL. */
const IS_LED = build.cases(
  [1, 2, 3, 4].map((i) => ({
    when: build.hasText(`v${i}_status`, 'leader'),
    result: build.integer(1),
  })),
);
const LED_VGROUPS = build.call('count', IS_LED);
/** 1 if all vgroups have a leader, 0 if none has, and otherwise 2. */
const ALIVE = build.cases(
  [
    { when: build.binary(LED_VGROUPS, '=', build.COUNT_ALL), result: build.integer(1) },
    { when: build.binary(LED_VGROUPS, '=', build.integer(0)), result: build.integer(0) },
  ],
  build.integer(2),
);

const OF_DATABASE: Lists = {
  alive: { table: 'ins_vgroups', items: [build.item(build.cast(ALIVE, 'int'), 'status')] },
  vgroups: { table: 'ins_vgroups' },
};

/** The select that answers a `show`; undefined if the mnode answers it. Throws TaosError. */
export async function selectOfShow(
  statement: Show,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement | undefined> {
  const { what, like, table, argument, omitsSystem } = statement;
  if (what === 'table distributed') return distributionOf(statement, session, mnode);
  const list = OF_CLUSTER[what] ?? OF_DATABASE[what];
  if (list === undefined || (table ?? argument ?? omitsSystem) !== undefined) return undefined;
  if (like !== undefined) {
    const pattern = build.call('lower', build.string(like.text));
    return selectOf({ ...list, where: build.binary(build.call('lower', NAME), 'like', pattern) });
  }
  if (what in OF_CLUSTER) return selectOf(list);
  const db = await requireDatabase(statement, session, mnode);
  return selectOf({ ...list, where: build.hasText('db_name', db) });
}

function selectOf(list: List): SelectStatement {
  const { db = 'information_schema', table, items = [build.STAR], where } = list;
  return build.select(items, build.table({ db, name: table }), { where });
}

async function requireDatabase(
  statement: Show,
  session: Session,
  mnode: MnodeService,
): Promise<string> {
  const db = statement.db ?? session.db;
  if (db === undefined)
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `run use <database>, or write show db.${statement.what}`,
    }).withCode3(ErrorCode3.PAR_DB_NOT_SPECIFIED);
  await requireRights(statement, session, mnode);
  if ((await mnode.database(db)) !== undefined) return db;
  throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
    detail: `there is no database ${db}`,
  });
}

async function distributionOf(
  statement: Show,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement> {
  await requireRights(statement, session, mnode);
  const named = { db: statement.db, name: statement.table! };
  const { db, name, kind } = await requireTable(named, session, mnode);
  if (kind !== 'stable')
    throw invalidOperation('table is not super table', `disk use is not known for table ${name}`);
  const where = build.allOf([build.hasText('db_name', db), build.hasText('stable_name', name)]);
  return selectOf({ table: 'ins_block_dist', items: [build.column('_block_dist')], where });
}
