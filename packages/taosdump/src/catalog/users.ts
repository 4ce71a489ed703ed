/**
 * Dumps and restores users as `users.sql`, which is part of a dump of all databases. It has
 * password hashes and privileges, but no tokens, since those cannot be read back. Only root can
 * dump or restore users, and only the file's owner can read it.
 */
import * as fs from 'node:fs';
import path from 'node:path';
import { collectRows, type SqlClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { parseStatement, printName } from '@tdnode/sql';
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

/**
 * Recreates the users, leaving existing ones unchanged. Returns a warning for each statement that
 * failed.
 */
export async function restoreUsers(
  client: SqlClient,
  folder: DumpFolder,
): Promise<readonly string[]> {
  const file = path.join(folder.path, FILE);
  if (!fs.existsSync(file)) return [];
  const warnings: string[] = [];
  const present = new Set<string>();
  for (const line of fs.readFileSync(file, 'utf8').split(/\r?\n/)) {
    const sql = line.trim().replace(/;$/, '');
    if (sql === '' || /^(#|--)/.test(sql)) continue;
    const statement = parseStatement(sql);
    const user =
      ('user' in statement ? statement.user : 'name' in statement ? statement.name : '') ?? '';
    if (present.has(user)) continue;
    try {
      await client.execute(sql);
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      if (statement.kind === 'createUser') present.add(user);
      if (error.code === ErrorCode.MND_USER_ALREADY_EXIST) continue;
      const what = statement.kind === 'createUser' ? `user ${user}` : sql;
      warnings.push(`${what} is not restored: ${error.detail ?? error.message}`);
    }
  }
  return warnings;
}
