/** `show …`: which answer belongs to which word. */
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/rpc';
import type { Show } from '@tdnode/sql';
import type { Context } from '../context.ts';
import * as cluster from './cluster.ts';
import { showClusterDnodes, showClusterVnodes } from './cluster-picture.ts';
import { showDatabases } from './databases.ts';
import { showDropped } from './dropped.ts';
import { showPrivileges } from './privileges.ts';
import { rowsResult, text } from './rows.ts';
import { showTokens } from './tokens.ts';
import { showClusterStreams, showStreams } from './streams.ts';
import { showTables } from './table-list.ts';
import { showStables, showVgroups } from './tables.ts';

export async function show(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  switch (statement.what) {
    case 'databases':
      return showDatabases(context, session);
    case 'tables':
      return showTables(context, statement, session);
    case 'stables':
      return showStables(context, statement, session);
    case 'vgroups':
      return showVgroups(context, statement, session);
    case 'dropped':
      return showDropped(context, session);
    case 'views':
      return rowsResult([text('view_name', 192)], []); // there is no `create view`
    case 'cluster':
      return cluster.showCluster(context);
    case 'cluster alive':
      return cluster.showClusterAlive(context);
    case 'cluster dnodes':
      return showClusterDnodes(context);
    case 'cluster streams':
      return showClusterStreams(context, session);
    case 'cluster vnodes':
      return showClusterVnodes(context, session);
    case 'dnodes':
      return cluster.showDnodes(context);
    case 'mnodes':
      return cluster.showMnodes(context);
    case 'users':
    case 'users full':
      return cluster.showUsers(context, statement.what === 'users full');
    case 'user privileges':
      return showPrivileges(context, session);
    case 'tokens':
      return showTokens(context, session);
    case 'modules':
      return cluster.showModules(context);
    case 'scores':
      return cluster.showScores(context);
    case 'variables':
      return cluster.showVariables(context);
    case 'queries':
      return cluster.showQueries(context, session);
    case 'connections':
      return cluster.showConnections(context, session);
    case 'streams':
      return showStreams(context, session);
    case 'vnodes':
      if (statement.argument === undefined) throw invalidOperation('No specified ip of dnode');
      return cluster.showVnodes(context, statement.argument.text);
    case 'alerts': // these four: operations.ts
    case 'alert states':
    case 'backups':
    case 'jobs':
    case 'topics': // these three: feeds.ts
    case 'consumers':
    case 'subscriptions':
    case 'accounts':
    case 'grants':
      throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
        detail: `show ${statement.what}`,
      });
  }
}
