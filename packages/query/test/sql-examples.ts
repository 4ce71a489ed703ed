/**
 * Reads the examples of a page under docs: the statements of its `sql` blocks, each with the result
 * that the page shows. A statement ends with a semicolon at the end of a line.
 *
 * | the page has | meaning |
 * |---|---|
 * | a table directly below a block | the result of the block's last statement, in a guide |
 * | `-- [1,"a"]` below a statement | a row of its result, in the reference |
 * | `-- 2 rows affected` below a statement | the number of rows that it changes |
 * | `-- error 512` below a statement | its error code |
 * | `-- POST <url>` above a statement | where it is sent |
 * | `-- after a few seconds:` above a statement | its result depends on work in the background |
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { SqlType } from '@tdnode/common';
import type { SqlResponse } from '@tdnode/testkit';

/** A result as a guide prints it. */
export interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export type Shown =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'table'; readonly table: Table }
  | { readonly kind: 'json'; readonly rows: readonly string[] }
  | { readonly kind: 'affected'; readonly count: number }
  | { readonly kind: 'error'; readonly code: number };

export interface Example {
  readonly sql: string;
  readonly url: string;
  readonly isDelayed: boolean;
  readonly shown: Shown;
}

interface TypedResponse extends SqlResponse {
  readonly column_meta?: readonly (readonly [name: string, type: SqlType, bytes: number])[];
}

const FOLDER = path.resolve(import.meta.dirname, '../../../docs');
const BLOCK = /^```sql\n(?<code>[^]*?)^```\n(?:\n(?<table>(?:\|.*\n)+))?/gmu;
const POST = '-- POST ';
const DELAY = '-- after a few seconds:';
/** Dialect 3 prints a time as RFC 3339, and dialect 2 as a local time. */
const TIME = /^(?<date>[\d-]+)[T ](?<time>[\d:]+)(?<fraction>\.\d+)/u;

export function readPage(page: string): string {
  return readFileSync(path.join(FOLDER, page), 'utf8');
}

export function readExamples(page: string): Example[] {
  // The tables of the reference list options and columns, not results.
  const isGuide = !page.startsWith('reference/');
  return Array.from(readPage(page).matchAll(BLOCK)).flatMap((block) => {
    const { code, table } = block.groups!;
    const examples = parseBlock(code!);
    if (table === undefined || !isGuide) return examples;
    const last = examples.pop()!;
    return [...examples, { ...last, shown: { kind: 'table', table: parseTable(table) } }];
  });
}

function parseBlock(code: string): Example[] {
  const examples: Example[] = [];
  let pending: string[] = [];
  for (const line of code.trimEnd().split('\n')) {
    const isResult = line.startsWith('-- ') && !line.startsWith(POST) && line !== DELAY;
    if (isResult) {
      const last = examples.pop()!;
      examples.push({ ...last, shown: withComment(last.shown, line.slice('-- '.length)) });
      continue;
    }
    pending.push(line);
    if (line.endsWith(';')) {
      examples.push(parseStatement(pending));
      pending = [];
    }
  }
  return examples;
}

function parseStatement(lines: readonly string[]): Example {
  const text = lines.filter((line) => !line.startsWith('-- ')).join(' ');
  const post = lines.find((line) => line.startsWith(POST));
  return {
    sql: text.trim().slice(0, -1),
    url: post?.slice(POST.length) ?? '/rest/sql',
    isDelayed: lines.includes(DELAY),
    shown: { kind: 'nothing' },
  };
}

/** Adds one comment line to what the lines before it have shown. */
function withComment(shown: Shown, comment: string): Shown {
  const error = /^error (\d+)$/u.exec(comment);
  if (error !== null) return { kind: 'error', code: Number(error[1]) };
  const affected = /^(\d+) rows? affected$/u.exec(comment);
  if (affected !== null) return { kind: 'affected', count: Number(affected[1]) };
  const earlier = shown.kind === 'json' ? shown.rows : [];
  return { kind: 'json', rows: [...earlier, comment] };
}

function parseTable(markdown: string): Table {
  const [columns, _alignments, ...rows] = markdown.trimEnd().split('\n').map(parseCells);
  return { columns: columns!, rows };
}

function parseCells(line: string): string[] {
  const cells = line.split('|').slice(1, -1);
  return cells.map((cell) => cell.trim());
}

/** Returns a server's result as a guide prints it. */
export function tableOf(response: TypedResponse): Table {
  const columns = response.column_meta!;
  const rows = response.data!.map((row) =>
    columns.map(([, type], index) => formatCell(row[index], type)),
  );
  return { columns: columns.map(([name]) => name), rows };
}

function formatCell(value: unknown, type: SqlType): string {
  if (value === null) return 'NULL';
  if (type === SqlType.BOOL) return String(Boolean(value));
  if (typeof value !== 'string') return JSON.stringify(value);
  return type === SqlType.TIMESTAMP ? formatTime(value) : value;
}

/** Leaves out the zone, and a fraction that is zero. */
function formatTime(text: string): string {
  const { date, time, fraction } = TIME.exec(text)!.groups!;
  const seconds = `${date} ${time}`;
  return Number(fraction) === 0 ? seconds : seconds + fraction;
}
