/**
 * `-D`: runs all `.sql` files of a folder, as taosdump writes them: first the schema files in
 * order, then the rest in parallel. Each worker has its own connection, so that their `use`
 * statements do not interfere.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { SettingsError } from '../options/settings.ts';
import type { Session } from './session.ts';
import type { Outcome } from './script.ts';

/** The schema files, which must run before any data. */
const FIRST = ['dbs.sql', 'tables.sql'];

/** Splits a folder's `.sql` files into the schema files and the rest, each in running order. */
export function planFiles(names: readonly string[]): { first: string[]; rest: string[] } {
  const files = names.filter((name) => name.endsWith('.sql')).toSorted();
  return {
    first: FIRST.filter((name) => files.includes(name)),
    rest: files.filter((name) => !FIRST.includes(name)),
  };
}

/**
 * Runs a folder's files on sessions from `open`, at most `threads` at once. Throws SettingsError if
 * the folder cannot be read.
 */
export async function runDirectory(
  folder: string,
  open: () => Promise<Session>,
  threads: number,
  onProgress?: (line: string) => Promise<void>,
): Promise<Outcome> {
  const { first, rest } = planFiles(namesIn(folder));
  let worst: Outcome = 'ok';
  let done = 0;
  const run = async (session: Session, name: string): Promise<void> => {
    const isOk = (await session.source(path.join(folder, name))) === 'ok';
    if (!isOk) worst = 'failed';
    await onProgress?.(
      `${name}: ${isOk ? 'imported' : 'FAILED'} (${++done} of ${first.length + rest.length} files)\n`,
    );
  };
  const main = await open();
  for (const name of first) await run(main, name);
  const next = rest.values();
  const work = async (): Promise<void> => {
    const session = await open();
    for (const name of next) await run(session, name);
    await session.server.close();
  };
  await Promise.all(Array.from({ length: Math.min(threads, rest.length) }, work));
  await main.server.close();
  return worst;
}

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    throw new SettingsError(`${folder} cannot be read: ${(error as Error).message}`);
  }
}
