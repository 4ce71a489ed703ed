/** Dispatches each statement to its handler. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { type JobStatement, type Kill, type Statement } from '@tdnode/sql';
import { alterAlert, createAlert, dropAlert } from './alerts/alert-rules.ts';
import { alterTable } from './catalog/alter-table.ts';
import { createChildTables } from './catalog/child-tables.ts';
import { dropDnode } from './catalog/drop-dnode.ts';
import { dropTable } from './catalog/drop-table.ts';
import { dropVgroup } from './catalog/drop-vgroup.ts';
import { grantRights, revokeRights } from './catalog/grants.ts';
import { createSupertable, createTable } from './catalog/tables.ts';
import { createIndex, dropIndex } from './catalog/tag-indexes.ts';
import type { Context } from './context.ts';
import { purgeChange, purgeObjects } from './dropped/purge.ts';
import { undropObject } from './dropped/undrop.ts';
import { createTopic, dropConsumerGroup, dropTopic } from './feed/topics.ts';
import type { Leadership } from './leadership.ts';
import { renameDatabase, renameTable } from './rename/rename.ts';
import { alterRollup, createRollup, dropRollup } from './rollups/rollup-statements.ts';
import { showCreateRollup } from './rollups/show-rollups.ts';
import { showCreateUser } from './show/create-user.ts';
import { showCreateDatabase } from './show/databases.ts';
import { describe, showCreateTable } from './show/definition.ts';
import { alterCluster } from './settings/alter-cluster.ts';
import { explainBalance } from './show/balance.ts';
import { show } from './show/show.ts';
import { explainDrop } from './stored/explain-drop.ts';
import { recalculate } from './streams/recalculate.ts';
import * as cluster from './catalog/cluster.ts';
import * as databases from './catalog/databases.ts';
import * as dnodes from './catalog/dnodes.ts';
import { endGrace } from './expiry/size-grace.ts';
import * as streams from './catalog/streams.ts';
import { alterInflow, dropInflow } from './inflows/inflow-statements.ts';
import * as tokens from './catalog/tokens.ts';
import * as users from './catalog/users.ts';
import { checkDatabases, checkTables } from './rights/check-statement.ts';
import { alterSource } from './transfers/alter-source.ts';
import { alterTransfer, createTransfer, dropTransfer } from './transfers/transfers.ts';
import { undoColumnDrop } from './undo/undo-column.ts';
import { showCreateView } from './views/show-views.ts';
import { createView, dropView } from './views/views.ts';

/** Additional dependencies of some handlers. */
export interface HandlerServices {
  /** The statement's text, for messages that quote it. */
  readonly sql: string;
  readonly leadership: Leadership;
}

type ByKind = { [S in Statement as S['kind']]: S };

type Handler<S> = (
  context: Context,
  statement: S,
  session: Session,
  services: HandlerServices,
) => Promise<AdminResult> | AdminResult;

/** Runs one statement; rejects with TaosError. */
export async function executeStatement(
  context: Context,
  statement: Statement,
  session: Session,
  services: HandlerServices,
): Promise<AdminResult> {
  const isPerTable = checkDatabases(context, statement, session);
  const checked = isPerTable ? await checkTables(context, statement, session) : statement;
  return handlerOf(checked.kind)(context, checked, session, services);
}

function handlerOf<K extends keyof ByKind>(kind: K): Handler<ByKind[K]> {
  return HANDLERS[kind];
}

/** Rejects a statement that belongs to the coordinator. */
const refuse: Handler<Statement> = (_context, { kind }) => {
  throw new TaosError(ErrorCode.MND_MSG_NOT_PROCESSED, undefined, {
    detail: `${kind} is not an mnode statement`,
  });
};

function withSql<S>(
  run: (context: Context, statement: S, session: Session, sql: string) => Promise<AdminResult>,
): Handler<S> {
  return (context, statement, session, { sql }) => run(context, statement, session, sql);
}

const startJob: Handler<JobStatement> = (_context, statement, session, { leadership }) =>
  leadership.jobs.start(statement, session);

const kill: Handler<Kill> = (context, statement, session, { leadership }) => {
  switch (statement.what) {
    case 'job':
      return leadership.jobs.kill(Number(statement.id), session);
    case 'stream':
      return streams.killStream(context, statement, session);
    case 'connection':
    case 'query':
      return cluster.kill(context, statement, session);
  }
};

/** The handler of each kind of statement. */
export const HANDLERS: { readonly [K in keyof ByKind]: Handler<ByKind[K]> } = {
  createDatabase: databases.createDatabase,
  alterDatabase: (context, statement, session, { leadership }) =>
    statement.vgroups === undefined
      ? databases.alterDatabase(context, statement, session)
      : leadership.jobs.alterVgroups(context, statement, session),
  dropDatabase: databases.dropDatabase,
  use: databases.useDatabase,
  syncDatabase: databases.syncDatabase,
  trimDatabase: async (context, { name }, _session, { leadership }) => {
    await endGrace(context, databases.dbByName(context, name));
    await leadership.rowExpiry.trim(databases.dbByName(context, name));
    return databases.done;
  },
  createStable: (context, statement, session) => createSupertable(context, statement, session),
  createTable: (context, statement, session) => createTable(context, statement, session),
  createChildTables: withSql(createChildTables),
  dropTable,
  alterTable: withSql(alterTable),
  createIndex,
  dropIndex,
  renameTable,
  renameDatabase: (context, statement, session, { leadership }) =>
    leadership.serializeDropWork(() =>
      renameDatabase(context, statement, session, leadership.jobs),
    ),
  undrop: (context, statement, session, { leadership }) =>
    leadership.serializeDropWork(() => undropObject(context, statement, session)),
  purge: (context, statement, session, { leadership }) =>
    leadership.serializeDropWork(() => purgeObjects(context, statement, session)),
  undo: (context, statement, session, { leadership }) =>
    leadership.serializeDropWork(() => undoColumnDrop(context, statement, session)),
  purgeChange: (context, statement, session, { leadership }) =>
    leadership.serializeDropWork(() => purgeChange(context, statement, session)),

  describe,
  explainDrop,
  show: (context, statement, session, { leadership }) =>
    show(context, statement, session, leadership),
  showCreateDatabase,
  showCreateTable,
  showCreateUser,

  createUser: users.createUser,
  alterUser: users.alterUser,
  dropUser: users.dropUser,
  grant: grantRights,
  revoke: revokeRights,
  alterInflow: (context, statement, session, { leadership }) =>
    alterInflow(context, statement, session, leadership.feeds.inflowChanges),
  dropInflow,
  createToken: tokens.createToken,
  alterToken: tokens.alterToken,
  dropToken: tokens.dropToken,
  createAccount: users.refuseAccounts,
  alterAccount: users.refuseAccounts,
  dropAccount: users.refuseAccounts,

  createDnode: dnodes.createDnode,
  dropDnode,
  dropVgroup,
  alterDnode: cluster.alterDnode,
  alterCluster,
  alterLocal: cluster.alterLocal,
  resetQueryCache: (_context, _statement, session) => cluster.emptyResult(session),
  kill,

  createRollup,
  alterRollup,
  dropRollup,
  showCreateRollup,
  createView: withSql(createView),
  dropView,
  showCreateView,
  recalculate,
  createStream: withSql(streams.createStream),
  dropStream: streams.dropStream,
  createAlert: withSql(createAlert),
  alterAlert,
  dropAlert,
  createSource: withSql(createTransfer),
  createPipe: withSql(createTransfer),
  alterSource,
  alterTransfer,
  dropTransfer,
  createTopic: withSql(createTopic),
  dropTopic: (context, statement, session, { leadership }) =>
    dropTopic(context, statement, session, leadership.feeds.members),
  dropConsumerGroup: (context, statement, session, { leadership }) =>
    dropConsumerGroup(context, statement, session, leadership.feeds.members),

  backup: startJob,
  verifyBackup: startJob,
  restore: startJob,
  splitVgroup: startJob,
  balanceDatabase: startJob,
  explainBalance: (context, { name }) => explainBalance(context, name),

  select: refuse,
  showTags: refuse,
  explain: refuse,
  explainChange: refuse,
  checkPipe: refuse,
  subscribe: refuse,
  insert: refuse,
  insertSelect: refuse,
  delete: refuse,
  update: refuse,
  dropTables: refuse,
  flushDatabase: refuse,
  compactDatabase: refuse,
  compactVnodes: refuse,
  checkDatabase: refuse,
};
