/** What a server makes of a select, and whether TDnode's outcome is PostgreSQL's. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fieldOf, message, valuesOf, type Reply, type WireClient } from './wire-client.ts';

/** A number stands for a value that may have rounding errors. */
type Cell = string | number | null;

/** The rows, or the SQLSTATE and message of an error. */
export type Outcome = readonly (readonly Cell[])[] | string;

/** `lenient`: TDnode has rows where PostgreSQL has an error. */
export type Verdict = 'same' | 'refused' | 'lenient' | 'different';

/** A select with PostgreSQL's outcome. */
export interface Case {
  readonly sql: string;
  readonly expected: Outcome;
}

/** The share of generated selects that may be `refused`, and the share that may be `lenient`. */
export const MAX_UNEQUAL_SHARE = 0.01;

const [FLOAT4, FLOAT8, NUMERIC] = [700, 701, 1700];
/** Relative, and absolute below 1. */
const TOLERANCE = 1e-11;
const INTERNAL_ERROR = 'XX000';

export async function outcomeOf(client: WireClient, sql: string): Promise<Outcome> {
  const replies = await client.ask(message('Q', sql));
  const error = replies.find(({ type }) => type === 'E');
  if (error !== undefined) return `${fieldOf(error, 'C')} ${fieldOf(error, 'M')}`;
  const oids = oidsOf(replies.find(({ type }) => type === 'T')!);
  return replies
    .filter(({ type }) => type === 'D')
    .map((row) => valuesOf(row).map((value, i) => value && cellOf(String(value), oids[i]!)));
}

function oidsOf({ body }: Reply): number[] {
  const oids: number[] = [];
  for (let at = 2, nameEnd = 0; at < body.length; at = nameEnd + 19) {
    nameEnd = body.indexOf(0, at);
    oids.push(body.readInt32BE(nameEnd + 7));
  }
  return oids;
}

function cellOf(text: string, oid: number): Cell {
  const isInexact = oid === FLOAT4 || oid === FLOAT8 || oid === NUMERIC;
  return isInexact && Number.isFinite(Number(text)) ? Number(text) : text;
}

export function verdictOf(actual: Outcome, expected: Outcome): Verdict {
  if (typeof actual === 'string') {
    if (actual.startsWith(INTERNAL_ERROR)) return 'different';
    return typeof expected === 'string' ? 'same' : 'refused';
  }
  if (typeof expected === 'string') return 'lenient';
  const [ours, theirs] = [actual.flat(), expected.flat()];
  const isSame =
    actual.length === expected.length &&
    ours.length === theirs.length &&
    ours.every((cell, i) => isSameCell(cell, theirs[i]!));
  return isSame ? 'same' : 'different';
}

function isSameCell(actual: Cell, expected: Cell): boolean {
  if (typeof expected !== 'number' || actual === null) return actual === expected;
  return Math.abs(Number(actual) - expected) <= TOLERANCE * Math.max(1, Math.abs(expected));
}

/** Runs the cases, and describes each under its verdict. */
export async function judge(
  client: WireClient,
  cases: readonly Case[],
): Promise<Record<Verdict, string[]>> {
  const found: Record<Verdict, string[]> = { same: [], refused: [], lenient: [], different: [] };
  for (const { sql, expected } of cases) {
    const actual = await outcomeOf(client, sql);
    found[verdictOf(actual, expected)].push(
      `${sql}\n  ${JSON.stringify(actual)}\n  expected ${JSON.stringify(expected)}`,
    );
  }
  return found;
}

/** A recording has each select on one line, and PostgreSQL's outcome indented on the next. */
export function recording(name: string): { file: string; selects: string[]; cases: Case[] } {
  const file = path.join(import.meta.dirname, `../testdata/results/${name}.txt`);
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  const isOutcome = (line: string): boolean => line.startsWith(' ');
  const cases = lines.flatMap((line, i) =>
    isOutcome(line) ? { sql: lines[i - 1]!, expected: JSON.parse(line) as Outcome } : [],
  );
  return { file, selects: lines.filter((line) => !isOutcome(line)), cases };
}

export function printCases(cases: readonly Case[]): string {
  return cases.map(({ sql, expected }) => `${sql}\n  ${JSON.stringify(expected)}\n`).join('');
}
