/** The limits of the translation. Its results are checked by the scripts in testdata. */
import { readFileSync } from 'node:fs';
import { TaosError, seededRandom } from '@tdnode/common';
import { parseStatement, printStatement, type Parameter, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { translateStatement } from './translate.ts';

const session = {
  pid: 1,
  database: 'd',
  publicSchema: 'd',
  settings: () => new Map(),
};
const script = new URL('../../testdata/syntax.txt', import.meta.url);
const selects = Array.from(
  readFileSync(script, 'utf8').matchAll(/^Q ((?:select|values|with) .*)/gmu),
  ([, sql]) => sql!,
);

/** The tree, or the TaosError that refuses it. */
function translated(sql: string, parameters: Parameter[] = []) {
  try {
    return translateStatement(
      parseStatement(sql, { postgres: { parameters } }),
      session,
    ) as SelectStatement;
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw new Error(sql.slice(0, 500), { cause: error });
  }
}

/** Without what only the source text determines. */
function plain(tree: unknown): unknown {
  return JSON.parse(JSON.stringify(tree), function (this: { kind?: string }, key, value: unknown) {
    const isSource =
      /^(?:start|end|isValue|isBound|keepsLogicalTypes|precision)$/u.test(key) ||
      (key === 'text' && this.kind !== 'number');
    return isSource ? undefined : value;
  });
}

test('a translated select is the same after it is stored as text', () => {
  const trees = selects
    .filter((sql) => !sql.includes('\\_') && !sql.includes('\\%'))
    .map((sql) => translated(sql));
  const valid = trees.filter((tree): tree is SelectStatement => 'branches' in tree);
  expect(valid.length).toBeGreaterThan(50);
  for (const tree of valid)
    expect(plain(parseStatement(printStatement(tree), { dialect: 3 }))).toEqual(plain(tree));
});

test.each([
  ['a repeated number', `select 1 in (${'$1,'.repeat(1000)}1)`],
  ['a repeated array', `select ${'cardinality($2),'.repeat(1000)}1`],
  ['nested lookups', `select a${'::regclass::text'.repeat(100)}`],
])('%s is refused as too large', (_, sql) => {
  const parameters: Parameter[] = [
    { type: 'float', text: '1'.repeat(100_000) },
    { type: 'unknown', text: `{${' '.repeat(100_000)}}` },
  ];
  expect((translated(sql, parameters) as TaosError).message).toContain('statement too large');
});

test('selects with exchanged tokens are translated or refused', () => {
  const random = seededRandom(1);
  const below = (n: number): number => Math.floor(random.next() * n);
  const samples = selects.map((sql) => sql.match(/'[^']*'|\w+|::|\S/gu)!);
  const tokens = samples.flat();
  let valid = 0;
  for (let i = 0; i < 5000; i++) {
    const sample = samples[below(samples.length)]!;
    const from = below(tokens.length);
    const mixed = sample.toSpliced(
      below(sample.length),
      below(4),
      ...tokens.slice(from, from + below(4)),
    );
    if ('branches' in translated(mixed.join(' '))) valid++;
  }
  expect(valid).toBeGreaterThan(200);
});
