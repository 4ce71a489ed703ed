/** For tests: the recorded statements of the conformance corpus, and trees without positions. */
import { readFileSync, readdirSync } from 'node:fs';
import type { Statement } from '../src/index.ts';

const folder = new URL('../../../conformance/corpus/', import.meta.url);
const disputed = JSON.parse(readFileSync(new URL('../disputed.json', folder), 'utf8')) as Readonly<
  Record<string, string>
>;

/** A recorded statement. `code` is 0 if it succeeded. */
export interface Recorded {
  readonly id: string;
  readonly sql: string;
  readonly code: number;
  /** The recorded response is a bug of TDengine, or TDnode supports what TDengine rejected. */
  readonly superseded: boolean;
}

interface Line {
  readonly id?: string;
  readonly sql?: string;
  readonly sqlParts?: readonly (readonly [string, number])[];
  readonly url?: string;
  readonly bug?: unknown;
  readonly expect?: { readonly status: string; readonly code?: number } | null;
}

/**
 * Codes from here on are errors of the REST endpoint (authorization, path, body), whose statements
 * were never parsed.
 */
const FIRST_HTTP_ERROR_CODE = 4352;

/** All recorded statements that reached the parser. */
export function readCorpus(): Recorded[] {
  const recorded: Recorded[] = [];
  for (const file of readdirSync(folder).sort()) {
    if (!file.endsWith('.jsonl')) continue;
    for (const text of readFileSync(new URL(file, folder), 'utf8').split('\n')) {
      if (text !== '') addLine(recorded, JSON.parse(text) as Line);
    }
  }
  return recorded;
}

function addLine(recorded: Recorded[], line: Line): void {
  const sql = line.sql ?? line.sqlParts?.map(([part, times]) => part.repeat(times)).join('');
  if (line.id === undefined || sql === undefined || !line.expect) return;
  if (line.url !== undefined && !line.url.startsWith('/rest/sql')) return;
  const code = line.expect.status === 'succ' ? 0 : (line.expect.code ?? -1);
  if (code >= FIRST_HTTP_ERROR_CODE) return;
  const superseded = line.bug !== undefined || disputed[line.id] !== undefined;
  recorded.push({ id: line.id, sql, code, superseded });
}

/** Whether the statement is for the INSERT parser. */
export function isInsert(sql: string): boolean {
  return /^\s*(insert|import)\s/i.test(sql);
}

/** The tree as plain data, without spans, which change when a statement is printed. */
export function withoutSpans(tree: Statement): unknown {
  return JSON.parse(
    JSON.stringify(tree, (key, value: unknown) =>
      key === 'start' || key === 'end' || key === 'whereAt' ? undefined : value,
    ),
  );
}

/** Like `withoutSpans`, and also without the source text of select items. */
export function withoutSpelling(tree: Statement): unknown {
  return JSON.parse(
    JSON.stringify(withoutSpans(tree)),
    function (this: object, key, value: unknown) {
      return key === 'text' && 'expression' in this ? undefined : value;
    },
  );
}
