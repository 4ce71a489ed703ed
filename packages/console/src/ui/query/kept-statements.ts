/**
 * The statement history and the saved statements in `localStorage`, newest first. Statements that
 * may contain a password are left out of the history.
 */

/** `ran` is the bounded history; `saved` is unbounded. */
export type Kept = 'ran' | 'saved';

const KEYS: Readonly<Record<Kept, string>> = { ran: 'tdnode-history', saved: 'tdnode-saved' };
const MOST: Readonly<Record<Kept, number>> = { ran: 50, saved: Infinity };
const MAX_LENGTH = 5000;
const SECRET = /\b(?:pass|token)\b/iu;

/** Returns the statements of one list. */
export function keptStatements(kept: Kept): readonly string[] {
  return JSON.parse(localStorage.getItem(KEYS[kept]) ?? '[]') as string[];
}

function put(kept: Kept, list: readonly string[]): void {
  localStorage.setItem(KEYS[kept], JSON.stringify(list.slice(0, MOST[kept])));
}

/** Moves or adds a statement to the front of the history. */
export function rememberStatement(sql: string): void {
  if (SECRET.test(sql) || sql.length > MAX_LENGTH) return;
  put('ran', [sql, ...keptStatements('ran').filter((one) => one !== sql)]);
}

/** Adds a statement to the saved list, or removes it. */
export function saveStatement(sql: string, isWanted: boolean): void {
  const others = keptStatements('saved').filter((one) => one !== sql);
  put('saved', isWanted ? [sql, ...others] : others);
}
