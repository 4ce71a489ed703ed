/** Dispatches each `show` statement to its handler. */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { Show } from '@tdnode/sql';
import { showAlertStates, showAlerts } from '../alerts/show-alerts.ts';
import { showIndexes } from '../catalog/tag-indexes.ts';
import type { Context } from '../context.ts';
import { showConsumers, showSubscriptions, showTopics } from '../feed/show-feed.ts';
import type { Leadership } from '../leadership.ts';
import { showRollups } from '../rollups/show-rollups.ts';
import { showSettings } from '../settings/show-settings.ts';
import { showStatements } from '../stored/show-statements.ts';
import { showTransfers } from '../transfers/show-transfers.ts';
import { showViews } from '../views/show-views.ts';
import { showClusterBalance, showClusterMoves } from './balance.ts';
import { showClusterDisks, showClusterDnodes, showClusterVnodes } from './cluster-overview.ts';
import { showDatabases } from './databases.ts';
import { showDropped } from './dropped.ts';
import { showClusterMaintenance, showClusterZones } from './outages.ts';
import { showPrivileges } from './privileges.ts';
import { showClusterStreams, showStreams } from './streams.ts';
import { showTables } from './table-list.ts';
import { showSizes } from './sizes.ts';
import { showComments, showSchemaLocks, showSupertables, showTtls, showVgroups } from './tables.ts';
import { showInflows } from '../inflows/inflow-statements.ts';
import { showTokens } from './tokens.ts';
import * as cluster from './cluster.ts';
import { explainPrivileges } from './explain-privileges.ts';
import { showClusterRisks } from './cluster-risks.ts';
import { showClusterSpace } from './cluster-space.ts';
import { showUserUsage } from './user-usage.ts';

type ShowHandler = (
  context: Context,
  statement: Show,
  session: Session,
  leadership: Leadership,
) => Promise<AdminResult> | AdminResult;

/** Executes a `show` statement. Throws TaosError. */
export const show: ShowHandler = (context, statement, session, leadership) =>
  RESULTS[statement.what](context, statement, session, leadership);

const forUser =
  (run: (context: Context, session: Session) => Promise<AdminResult> | AdminResult): ShowHandler =>
  (context, _statement, session) =>
    run(context, session);

const unsupported: ShowHandler = (_context, { what }) => {
  throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, { detail: `show ${what}` });
};

/** The handler of each list. */
export const RESULTS: Readonly<Record<Show['what'], ShowHandler>> = {
  databases: forUser(showDatabases),
  tables: showTables,
  'normal tables': showTables,
  'child tables': showTables,
  stables: showSupertables,
  comments: showComments,
  indexes: showIndexes,
  tsmas: showRollups,
  ttls: showTtls,
  sizes: (context, _statement, session, { sizeLimits }) => showSizes(context, session, sizeLimits),
  schema_locks: showSchemaLocks,
  vgroups: showVgroups,
  dropped: forUser(showDropped),
  views: showViews,
  cluster: cluster.showCluster,
  'cluster alive': cluster.showClusterAlive,
  'cluster balance': forUser(showClusterBalance),
  'cluster moves': forUser(showClusterMoves),
  'cluster risks': (context, _statement, session, { jobs }) =>
    showClusterRisks(context, session, jobs),
  'cluster space': showClusterSpace,
  'cluster disks': showClusterDisks,
  'cluster dnodes': showClusterDnodes,
  'cluster settings': (context) => showSettings(context),
  'cluster streams': forUser(showClusterStreams),
  'cluster vnodes': forUser(showClusterVnodes),
  'cluster maintenance': (context, { argument }) => showClusterMaintenance(context, argument?.text),
  'cluster zones': forUser(showClusterZones),
  dnodes: cluster.showDnodes,
  mnodes: cluster.showMnodes,
  users: (context, _statement, session) => cluster.showUsers(context, session, false),
  'users full': (context, _statement, session) => cluster.showUsers(context, session, true),
  privileges: explainPrivileges,
  'user privileges': forUser(showPrivileges),
  'user usage': forUser(showUserUsage),
  tokens: forUser(showTokens),
  modules: cluster.showModules,
  scores: cluster.showScores,
  variables: (context, statement, session, leadership) =>
    statement.like === undefined
      ? cluster.showVariables(context)
      : unsupported(context, statement, session, leadership),
  queries: forUser(cluster.showQueries),
  connections: forUser(cluster.showConnections),
  statements: forUser(showStatements),
  streams: forUser(showStreams),
  vnodes: (context, { argument }) => {
    if (argument === undefined) throw invalidOperation('No specified ip of dnode');
    return cluster.showVnodes(context, argument.text);
  },
  alerts: (context, _statement, session, { alerts }) => showAlerts(context, session, alerts),
  'alert states': (context, _statement, session, { alerts }) =>
    showAlertStates(context, session, alerts),
  sources: (context, _statement, session) => showTransfers(context, session, 'source'),
  pipes: (context, _statement, session) => showTransfers(context, session, 'pipe'),
  inflows: forUser(showInflows),
  backups: (_context, _statement, session, { jobs }) => jobs.showBackups(session),
  jobs: (_context, { argument }, session, { jobs }) => jobs.show(argument?.text, session),
  topics: forUser(showTopics),
  consumers: (context, _statement, session, { feeds }) =>
    showConsumers(context, session, feeds.members),
  subscriptions: (context, _statement, session, { feeds }) =>
    showSubscriptions(context, session, feeds.members),
  accounts: unsupported,
  grants: unsupported,
  alive: unsupported,
  anodes: unsupported,
  apps: unsupported,
  functions: unsupported,
  licences: unsupported,
  qnodes: unsupported,
  snodes: unsupported,
  'system databases': unsupported,
  'table distributed': unsupported,
  transactions: unsupported,
};
