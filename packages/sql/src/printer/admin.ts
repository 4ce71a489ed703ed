/** Prints statements on databases, users, accounts, dnodes and running queries. */
import { ALL_DATABASES, dialectName } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import type { AdminStatement, DatabaseStatement } from '../ast/statement.ts';
import type { Word } from '../ast/name.ts';
import { printExpression } from './expression.ts';
import { printInflowClause } from './inflow.ts';
import {
  printDefined,
  printDnode,
  printLiteral,
  printName,
  printOptions,
  printTableName,
  printWord,
} from './name.ts';

/** SQL of a statement about databases. */
export function printDatabaseStatement(statement: DatabaseStatement): string {
  const name = printName(statement.name);
  switch (statement.kind) {
    case 'createDatabase': {
      const defined = printDefined(statement.name, statement.quoted);
      const condition = statement.ifNotExists ? 'if not exists ' : '';
      return `create ${databaseOrTopic(statement)} ${condition}${defined}${printOptions(statement.options)}`;
    }
    case 'alterDatabase':
      return `alter ${databaseOrTopic(statement)} ${name}${printOptions(statement.options)}`;
    case 'dropDatabase':
      return `drop database ${statement.ifExists ? 'if exists ' : ''}${name}`;
    case 'use':
      return `use ${name}`;
    case 'syncDatabase':
      return `syncdb ${name} replica`;
    case 'flushDatabase':
      return `flush database ${name}`;
    case 'compactDatabase':
      return `compact database ${name}`;
    case 'checkDatabase':
      return `check database ${name}`;
  }
}

function databaseOrTopic({ topic }: { readonly topic: boolean }): string {
  return topic ? 'topic' : 'database';
}

/** SQL of a statement about users, dnodes, settings and shows. */
export function printAdminStatement(statement: AdminStatement): string {
  switch (statement.kind) {
    case 'show':
      return printShow(statement);
    case 'showCreateDatabase':
      return `show create database ${printName(statement.name)}`;
    case 'showCreateUser':
      return `show create user ${printName(statement.name)}`;
    case 'showCreateTable':
      return `show create ${statement.isSupertable ? 'stable' : 'table'} ${printTableName(statement.table)}`;
    case 'createDnode':
      return `create dnode ${printDnode(statement.endPoint)}`;
    case 'dropDnode':
      return `drop dnode ${printDnode(statement.dnode)}`;
    case 'dropVgroup':
      return `drop vgroup ${statement.vgId}`;
    case 'alterDnode':
      return `alter dnode ${printDnode(statement.dnode)} ${printSetting(statement)}`;
    case 'alterCluster':
      return printAlterCluster(statement);
    case 'alterLocal':
      return `alter local ${printSetting(statement)}`;
    case 'resetQueryCache':
      return 'reset query cache';
    case 'kill':
      return `kill ${statement.what} ${statement.id}`;
    case 'compactVnodes':
      return `compact vnodes in (${statement.vgIds.map(printLiteral).join(', ')})`;
    case 'createToken':
      return `create token ${statement.ifNotExists ? 'if not exists ' : ''}${printName(statement.name)} from user ${printName(statement.user)}${printTokenLimit(statement)}${printTokenOptions(statement)}`;
    case 'alterToken':
      return `alter token ${printName(statement.name)}${printTokenOptions(statement)}`;
    case 'dropToken':
      return `drop token ${statement.ifExists ? 'if exists ' : ''}${printName(statement.name)}`;
    case 'grant':
    case 'revoke':
      return printRights(statement);
    case 'alterAccount':
    case 'alterUser':
    case 'createAccount':
    case 'createUser':
    case 'dropAccount':
    case 'dropUser':
      return printUserStatement(statement);
  }
}

function printTokenLimit({ inflow, limit }: ast.CreateToken): string {
  if (limit !== undefined) return ` for ${printRightsClause(limit)}`;
  return inflow === undefined ? '' : ` for inflow ${printInflowClause(inflow)}`;
}

function printShow({ what, db, like, table, argument }: ast.Show): string {
  const prefix = db === undefined ? '' : `${printName(db)}.`;
  if (table !== undefined && what !== 'vgroups')
    return `show ${what}${what === 'indexes' ? ' from' : ''} ${prefix}${printName(table)}`;
  const pattern = like === undefined ? '' : ` like ${printWord(like)}`;
  const of = table === undefined ? '' : ` ${printName(table)}`;
  const list = what.endsWith(' tables') ? what.replace(' ', () => ` ${prefix}`) : prefix + what;
  if (argument === undefined) return `show ${list}${pattern}${of}`;
  const last = what === 'privileges' ? `for ${printName(argument.text)}` : printWord(argument);
  return `show ${list}${pattern}${of} ${last}`;
}

function printDialect({ dialect }: ast.CreateUser | ast.AlterUser): string {
  if (dialect === undefined) return '';
  return ` dialect ${dialect === 'default' ? dialect : dialectName(dialect)}`;
}

function printAlterCluster({ name, value }: ast.AlterCluster): string {
  if (value === undefined) return `alter cluster reset ${name}`;
  return `alter cluster set ${name} ${printLiteral({ form: 'string', text: value })}`;
}

function printSetting({ name, value }: ast.AlterLocal | ast.AlterDnode): string {
  return value === undefined ? printName(name) : `${printName(name)} ${printWord(value)}`;
}

type UserStatement =
  | ast.CreateUser
  | ast.AlterUser
  | ast.DropUser
  | ast.CreateAccount
  | ast.AlterAccount
  | ast.DropAccount;

function printTokenOptions({ enable, ttl }: Pick<ast.AlterToken, 'enable' | 'ttl'>): string {
  return printEnable(enable) + (ttl === undefined ? '' : ` ttl ${ttl}`);
}

function printEnable(enable: boolean | undefined): string {
  return enable === undefined ? '' : ` enable ${enable ? 1 : 0}`;
}

function printRights(statement: ast.GrantRights | ast.RevokeRights): string {
  const { kind, user } = statement;
  const preposition = kind === 'grant' ? 'to' : 'from';
  return `${kind} ${printRightsClause(statement)} ${preposition} ${printName(user)}`;
}

function printRightsClause({ rights, db, table, condition }: ast.RightsClause): string {
  const object = [
    db === ALL_DATABASES ? '*' : printName(db),
    table === undefined ? '*' : printName(table),
  ].join('.');
  const limit = condition === undefined ? '' : ` with ${printExpression(condition)}`;
  return `${rights.join(', ')} on ${object}${limit}`;
}

function printPrivilege({ privilege }: ast.CreateUser | ast.AlterUser): string {
  if (privilege === undefined) return '';
  const isNone = privilege.text === 'none' && !privilege.quoted;
  return ` privilege ${isNone ? 'none' : printWord(privilege)}`;
}

function printUserStatement(statement: UserStatement): string {
  const name = printName(statement.name);
  switch (statement.kind) {
    case 'createUser':
      return `create user ${name}${printPassword(statement.password)}${printPrivilege(statement)}${printDialect(statement)}${printTableLimit(statement)}`;
    case 'alterUser': {
      const { password, missingHistory, enable } = statement;
      const history = missingHistory === undefined ? '' : ` missing_history ${missingHistory}`;
      return `alter user ${name}${printPassword(password)}${printPrivilege(statement)}${printDialect(statement)}${printTableLimit(statement)}${history}${printEnable(enable)}`;
    }
    case 'dropUser':
      return `drop user ${name}`;
    case 'createAccount':
      return `create account ${name}${printPassword(statement.password)}${printOptions(statement.options)}`;
    case 'alterAccount':
      return `alter account ${name}${printPassword(statement.password)}${printOptions(statement.options)}`;
    case 'dropAccount':
      return `drop account ${name}`;
  }
}

function printTableLimit({ maxTables }: ast.CreateUser | ast.AlterUser): string {
  return maxTables === undefined ? '' : ` max_tables ${maxTables}`;
}

function printPassword(password: Word | undefined): string {
  return password === undefined ? '' : ` pass ${printWord(password)}`;
}
