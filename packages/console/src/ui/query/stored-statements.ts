/**
 * The statement history and the saved statements in `localStorage`, newest first. Statements that
 * may contain a password are left out of the history.
 */

/** `ran` is the bounded history; `saved` is unbounded. */
export type StatementList = 'ran' | 'saved';

const KEYS: Readonly<Record<StatementList, string>> = {
  ran: 'tdnode-history',
  saved: 'tdnode-saved',
};
const MAX_ENTRIES: Readonly<Record<StatementList, number>> = { ran: 50, saved: Infinity };
const MAX_LENGTH = 5000;
const SECRET = /\b(?:pass|token)\b/iu;

/** Whether a text may contain a password or a token. */
export function mayHaveSecret(sql: string): boolean {
  return SECRET.test(sql);
}

/** Returns the statements of one list. */
export function storedStatements(which: StatementList): readonly string[] {
  return JSON.parse(localStorage.getItem(KEYS[which]) ?? '[]') as string[];
}

function put(which: StatementList, list: readonly string[]): void {
  localStorage.setItem(KEYS[which], JSON.stringify(list.slice(0, MAX_ENTRIES[which])));
}

/** Moves or adds a statement to the front of the history. */
export function rememberStatement(sql: string): void {
  if (mayHaveSecret(sql) || sql.length > MAX_LENGTH) return;
  put('ran', [sql, ...storedStatements('ran').filter((one) => one !== sql)]);
}

/** Adds a statement to the saved list, or removes it. */
export function saveStatement(sql: string, isSaved: boolean): void {
  const others = storedStatements('saved').filter((one) => one !== sql);
  put('saved', isSaved ? [sql, ...others] : others);
}
