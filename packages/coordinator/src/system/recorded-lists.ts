/** The lists of dialect 3.3 as selects from its system tables, which have the columns of TDengine 3.3.6. */
import { ErrorCode, ErrorCode3, TaosError, invalidOperation } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import { printLiteral, type SelectStatement, type Show, type ShowWhat } from '@tdnode/sql';
import { requireRights } from '../access/rights.ts';
import { requireTable } from '../catalog/require-table.ts';
import { parseSelect } from '../select/parse-select.ts';

type Selects<Select> = Readonly<Partial<Record<ShowWhat, Select>>>;

const NO_TEXT = 'cast(null as varchar(8))';

const OF_CLUSTER: Selects<string> = {
  anodes: '* from information_schema.ins_anodes',
  apps: '* from performance_schema.perf_apps',
  cluster: '* from information_schema.ins_cluster',
  connections: '* from performance_schema.perf_connections',
  consumers: '* from performance_schema.perf_consumers',
  databases: 'name from information_schema.ins_databases',
  dnodes: '* from information_schema.ins_dnodes',
  functions: 'name from information_schema.ins_functions',
  grants: '* from information_schema.ins_grants',
  licences: '* from information_schema.ins_grants',
  mnodes: '* from information_schema.ins_mnodes',
  qnodes: '* from information_schema.ins_qnodes',
  queries: '* from performance_schema.perf_queries',
  snodes: '* from information_schema.ins_snodes',
  streams: 'stream_name, status, message from information_schema.ins_streams',
  subscriptions: '* from information_schema.ins_subscriptions',
  'system databases': 'name from information_schema.ins_databases where create_time is null',
  topics: 'topic_name from information_schema.ins_topics',
  transactions: '* from performance_schema.perf_trans',
  users: '* from information_schema.ins_users',
  variables: `name, \`value\`, ${NO_TEXT} as scope, ${NO_TEXT} as category, ${NO_TEXT} as info from information_schema.ins_configs`,
  vnodes: '* from information_schema.ins_vnodes',
};

/** 1 for a vgroup that has a leader, otherwise NULL. */
const IS_LED = `case ${[1, 2, 3, 4].map((i) => `when v${i}_status = 'leader' then 1`).join(' ')} end`;
/** 1 if all vgroups have a leader, 0 if none has, and otherwise 2. */
const ALIVE = `case count(${IS_LED}) when count(*) then 1 when 0 then 0 else 2 end`;

const OF_DATABASE: Selects<string> = {
  alive: `cast(${ALIVE} as int) as status from information_schema.ins_vgroups`,
  vgroups: '* from information_schema.ins_vgroups',
};

/** The select that answers a `show`; undefined if the mnode answers it. Throws TaosError. */
export async function selectOfShow(
  statement: Show,
  session: Session,
  mnode: MnodeService,
): Promise<SelectStatement | undefined> {
  const { what, like, table, argument, omitsSystem } = statement;
  if (what === 'table distributed') return distributionOf(statement, session, mnode);
  const select = OF_CLUSTER[what] ?? OF_DATABASE[what];
  if (select === undefined || (table ?? argument ?? omitsSystem) !== undefined) return undefined;
  if (like !== undefined)
    return parseSelect(`select ${select} where lower(name) like lower(${quoted(like.text)})`);
  if (what in OF_CLUSTER) return parseSelect(`select ${select}`);
  const db = await requireDatabase(statement, session, mnode);
  return parseSelect(`select ${select} where db_name = ${quoted(db)}`);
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
  const where = `db_name = ${quoted(db)} and stable_name = ${quoted(name)}`;
  return parseSelect(`select _block_dist from information_schema.ins_block_dist where ${where}`);
}

function quoted(text: string): string {
  return printLiteral({ form: 'string', text });
}
