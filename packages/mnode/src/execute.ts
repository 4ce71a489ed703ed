/** Which function answers which statement. */
import { TaosError, ErrorCode, requireAccess } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/rpc';
import { accessesOf, type Statement } from '@tdnode/sql';
import { alterTable } from './catalog/alter-table.ts';
import { createChildTables } from './catalog/child-tables.ts';
import * as cluster from './catalog/cluster.ts';
import * as databases from './catalog/databases.ts';
import * as dnodes from './catalog/dnodes.ts';
import * as streams from './catalog/streams.ts';
import { dropDnode } from './catalog/drop-dnode.ts';
import { grantRights, revokeRights } from './catalog/grants.ts';
import { dropVgroup } from './catalog/drop-vgroup.ts';
import { createStable, createTable, dropTable } from './catalog/tables.ts';
import * as tokens from './catalog/tokens.ts';
import * as users from './catalog/users.ts';
import { requireUser, type Context } from './context.ts';
import type { Operations } from './operations/operations.ts';
import { showCreateUser } from './show/create-user.ts';
import { showCreateDatabase } from './show/databases.ts';
import { describe, showCreateTable } from './show/definition.ts';
import { show } from './show/show.ts';

/** What some statements need besides. */
export interface ExecutionAids {
  /** The statement's text, for messages that quote it. */
  readonly sql: string;
  /** Passwords of this user are not to be trusted from memory any more. */
  readonly forgetUser: (name: string) => void;
  readonly operations: Operations;
}

/** Runs one statement; rejects with TaosError. */
export async function executeStatement(
  context: Context,
  statement: Statement,
  session: Session,
  aids: ExecutionAids,
): Promise<AdminResult> {
  requireAccess(requireUser(context, session.user), accessesOf(statement, session.db));
  const { operations, sql } = aids;
  const operation =
    operations.execute(context, statement, session, sql) ??
    operations.feeds.execute(context, statement, session, sql);
  if (operation !== undefined) return operation;
  switch (statement.kind) {
    case 'createDatabase':
      return databases.createDatabase(context, statement, session);
    case 'alterDatabase':
      return databases.alterDatabase(context, statement);
    case 'dropDatabase':
      return databases.dropDatabase(context, statement);
    case 'use':
      return databases.useDatabase(context, statement);
    case 'syncDatabase':
      return databases.syncDatabase(context, statement);
    case 'createStable':
      return createStable(context, statement, session);
    case 'createTable':
      return createTable(context, statement, session);
    case 'createChildTables':
      return createChildTables(context, statement, session, aids.sql);
    case 'dropTable':
      return dropTable(context, statement, session);
    case 'alterTable':
      return alterTable(context, statement, session);
    case 'describe':
      return describe(context, statement, session);
    case 'show':
      return show(context, statement, session);
    case 'showCreateDatabase':
      return showCreateDatabase(context, statement, session);
    case 'showCreateUser':
      return showCreateUser(context, statement, session);
    case 'showCreateTable':
      return showCreateTable(context, statement, session);
    default:
      return administer(context, statement, session, aids);
  }
}

/** Statements that change what is known of a user. */
type UserChange = Extract<
  Statement,
  {
    kind:
      | 'alterUser'
      | 'dropUser'
      | 'grant'
      | 'revoke'
      | 'createToken'
      | 'alterToken'
      | 'dropToken';
  }
>;

/** Of whom nothing that is remembered counts any more. */
function userOf(context: Context, statement: UserChange): string | undefined {
  if ('user' in statement) return statement.user;
  const isToken = statement.kind === 'alterToken' || statement.kind === 'dropToken';
  return isToken ? tokens.ownerOfToken(context, statement.name) : statement.name;
}

function changeUser(
  context: Context,
  statement: UserChange,
  session: Session,
): Promise<AdminResult> {
  switch (statement.kind) {
    case 'alterUser':
      return users.alterUser(context, statement, session);
    case 'dropUser':
      return users.dropUser(context, statement, session);
    case 'grant':
      return grantRights(context, statement, session);
    case 'revoke':
      return revokeRights(context, statement, session);
    case 'createToken':
      return tokens.createToken(context, statement, session);
    case 'alterToken':
      return tokens.alterToken(context, statement, session);
    case 'dropToken':
      return tokens.dropToken(context, statement, session);
  }
}

async function administer(
  context: Context,
  statement: Statement,
  session: Session,
  aids: ExecutionAids,
): Promise<AdminResult> {
  switch (statement.kind) {
    case 'createUser':
      return users.createUser(context, statement, session);
    case 'alterUser':
    case 'dropUser':
    case 'grant':
    case 'revoke':
    case 'createToken':
    case 'alterToken':
    case 'dropToken': {
      const user = userOf(context, statement);
      try {
        return await changeUser(context, statement, session);
      } finally {
        if (user !== undefined) aids.forgetUser(user);
      }
    }
    case 'createAccount':
    case 'alterAccount':
    case 'dropAccount':
      return users.refuseAccounts();
    case 'createDnode':
      return dnodes.createDnode(context, statement, session);
    case 'dropDnode':
      return dropDnode(context, statement, session);
    case 'dropVgroup':
      return dropVgroup(context, statement, session);
    case 'alterDnode':
      return cluster.alterDnode(context, statement, session);
    case 'alterLocal':
      return cluster.alterLocal(context, statement, session);
    case 'resetQueryCache':
      return cluster.nothing;
    case 'kill':
      return statement.what === 'stream'
        ? streams.killStream(context, statement, session)
        : cluster.kill(context, statement, session);
    case 'compactVnodes':
      return cluster.compactVnodes(context, statement);
    case 'createStream':
      return streams.createStream(context, statement, session, aids.sql);
    case 'dropStream':
      return streams.dropStream(context, statement, session);
    default:
      throw new TaosError(ErrorCode.MND_MSG_NOT_PROCESSED, undefined, {
        detail: `${statement.kind} is not an mnode statement`,
      });
  }
}
