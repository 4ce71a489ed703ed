/**
 * Dumps and restores users as `users.sql`, which is part of a dump of all databases. It has
 * password hashes and privileges, but no tokens, since those cannot be read back. Only root can
 * dump or restore users, and only the file's owner can read it.
 */
import * as fs from 'node:fs';
import path from 'node:path';
import { collectRows, type SqlClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { parseStatement, printName, type Statement } from '@tdnode/sql';
import type { DumpFolder, DumpScope } from '../format/manifest.ts';

const FILE = 'users.sql';

/** Users that every cluster has. */
const BUILT_IN_USERS = new Set(['root', '_root', 'monitor']);

/** Writes the file. Returns a warning if users are omitted. */
export async function dumpUsers(
  client: SqlClient,
  folder: DumpFolder,
  { databases, tables }: DumpScope,
): Promise<string | undefined> {
  const { rows } = await collectRows(await client.execute('show users'));
  const names = rows.map(([name]) => String(name)).filter((name) => !BUILT_IN_USERS.has(name));
  if (names.length === 0) return undefined;
  if (databases !== undefined || tables !== undefined)
    return `users are only in a dump of all databases (-A): ${names.join(', ')}`;
  const lines: string[] = [];
  try {
    for (const name of names) {
      const result = await collectRows(await client.execute(`show create user ${printName(name)}`));
      for (const [, sql] of result.rows) lines.push(`${String(sql)};`);
    }
  } catch (error) {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_NO_RIGHTS) throw error;
    return `users are not in this dump, only root with a password login can dump them: ${names.join(', ')}`;
  }
  fs.writeFileSync(folder.filePath(FILE), `${lines.join('\n')}\n`, { mode: 0o600, flush: true });
  return undefined;
}

/** The outcome of `restoreUsers`. */
export interface RestoredUsers {
  /** One for each statement that failed. */
  readonly warnings: readonly string[];
  /** Runs the grants on tables and views, which must exist by then, and returns their warnings. */
  readonly grantTables: () => Promise<readonly string[]>;
}

/** One line of the file. */
interface UserStatement {
  readonly sql: string;
  readonly statement: Statement;
  readonly user: string;
}

/** Recreates the users, leaving existing ones unchanged. */
export async function restoreUsers(client: SqlClient, folder: DumpFolder): Promise<RestoredUsers> {
  const all = readStatements(path.join(folder.path, FILE));
  const warnings: string[] = [];
  const onTables: string[] = [];
  const skipped = new Set<string>();
  for (const { sql, statement, user } of all) {
    if (skipped.has(user)) continue;
    if (statement.kind === 'grant' && statement.table !== undefined) {
      onTables.push(sql);
      continue;
    }
    const refusal = await refusalOf(client, sql);
    if (statement.kind !== 'createUser') warnings.push(...warningOf(sql, refusal));
    else if (refusal === undefined) {
      const own = all.filter((one) => one.user === user);
      warnings.push(...(await runAll(client, startingRights(own))));
    } else {
      skipped.add(user);
      if (refusal.code !== ErrorCode.MND_USER_ALREADY_EXIST)
        warnings.push(...warningOf(`user ${user}`, refusal));
    }
  }
  return { warnings, grantTables: () => runAll(client, onTables) };
}

function readStatements(file: string): UserStatement[] {
  if (!fs.existsSync(file)) return [];
  return fs
    .readFileSync(file, 'utf8')
    .split(/\r?\n/)
    .map((line) => line.trim().replace(/;$/, ''))
    .filter((sql) => sql !== '' && !/^(#|--)/.test(sql))
    .map((sql) => {
      const statement = parseStatement(sql, { dialect: 2 });
      const user = 'user' in statement ? statement.user : 'name' in statement ? statement.name : '';
      return { sql, statement, user: user ?? '' };
    });
}

/**
 * The statements that set a new user's initial rights, since those after `create user` depend on
 * the target's `newUserPrivilege`. They also keep a user whose grants all fail from being left with
 * rights on everything.
 */
function startingRights(own: readonly UserStatement[]): string[] {
  const name = printName(own[0]!.user);
  if (own.some(({ statement }) => statement.kind === 'grant'))
    return [`revoke all on *.* from ${name}`];
  const isStated = own.some(
    ({ statement }) =>
      statement.kind === 'revoke' || ('privilege' in statement && statement.privilege),
  );
  return isStated ? [] : [`alter user ${name} privilege write`];
}

async function runAll(client: SqlClient, statements: readonly string[]): Promise<string[]> {
  const warnings: string[] = [];
  for (const sql of statements) warnings.push(...warningOf(sql, await refusalOf(client, sql)));
  return warnings;
}

async function refusalOf(client: SqlClient, sql: string): Promise<TaosError | undefined> {
  try {
    await client.execute(sql);
    return undefined;
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw error;
  }
}

function warningOf(what: string, refusal: TaosError | undefined): string[] {
  return refusal ? [`${what} is not restored: ${refusal.detail ?? refusal.message}`] : [];
}
