/**
 * Generates the SQL function reference, `docs/reference/functions.md`, from the function tables.
 * Every example is run, and printed with its result. `npx vitest run -u` rewrites the page, and
 * the names that the shell completes.
 */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, text } from '../../test/world.ts';
import type { Value, World } from '../../test/world.ts';
import type { FunctionDefinition } from './aggregator.ts';
import { scalarFunctions } from '../scalar/table.ts';
import { windowFunctions } from '../window/functions.ts';
import { allFunctions } from './table.ts';

const T = 1_609_459_200_000;

/** The example tables: children of `st` with the tag `g`. */
const tables = [
  {
    name: 't1',
    g: 1,
    rows: [
      [0, 1, 1.5, 'x'],
      [1, 4, 2.5, 'x'],
      [2, null, null, 'y'],
      [3, 2, 10.5, 'y'],
      [10, 8, 12.5, 'x'],
    ],
  },
  {
    name: 't2',
    g: 2,
    rows: [
      [1, 10, 3, 'x'],
      [2, 30, 9, 'z'],
    ],
  },
] as const;

const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('f', SqlType.DOUBLE, 3),
    column('s', SqlType.BINARY, 4, 8),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: tables.map(({ name, g, rows }, i) => ({
    name,
    tags: [g],
    vgId: i + 2,
    rows: rows.map(([seconds, a, f, s]) => ({ ts: T + seconds * 1000, values: [a, f, text(s)] })),
  })),
  options: { blockRows: 4096, hasStats: true, hasNewestRow: false },
};

/** Statements on groups, windows and fill, which belong to no single function. */
const clauses: readonly (readonly [title: string, description: string, sql: string])[] = [
  [
    'interval',
    'Fixed-width time windows; empty ones return no row. Units: b (ns), u, a (ms), s, m, h, d, w, n (month), y. A second duration is the offset; `auto` in its place starts a window at the lower time bound, if there is one. `sliding(…)` sets the step. Days and longer units follow the local clock; with a last argument `local`, as in `interval(6h, local)`, so do widths from an hour up.',
    'select count(*), avg(f) from st interval(2s)',
  ],
  [
    'fill',
    'Returns a row for every window in the time range. Without a lower bound, each group starts at its first window with rows. With only a lower bound, filling ends at the later of now and the last row; without any bound, each group ends at its last window with rows. Modes: `none`, `null`, `prev`, `next`, `near` (the nearer of the two, `prev` in a tie), `linear`, [`locf`](../query/windows.md#gaps), `value, …` (one per column, the last repeats; string columns need strings). `null_f` and `value_f` also fill a range without any row. With the suffix `_open`, as in `prev_open`, a query without any bound is filled up to now too.',
    'select sum(a) from t1 where ts >= 1609459200000 and ts <= 1609459204000 interval(1s) fill(linear)',
  ],
  [
    'partition by',
    'Groups by tags, `tbname`, columns or expressions, with any window type. The result has only the selected columns.',
    'select _wstart, tbname, count(*) from st partition by tbname interval(2s)',
  ],
  [
    '_wstart, _wend, _wduration',
    'Start, end and length (in ticks) of the window. Session and state windows end at their last row. With any of these, the result has only the selected columns.',
    'select _wstart, _wend, _wduration, sum(a) from t1 interval(5s)',
  ],
  [
    'session',
    'Starts a new window when the gap between rows exceeds the duration. On a supertable, `partition by tbname` gives each table its own windows; otherwise all rows are merged by time in memory.',
    'select count(*), sum(a) from t1 session(ts, 2s)',
  ],
  [
    'state_window',
    'Windows of consecutive rows with the same value of a column or an expression. Supertables as for `session`.',
    'select s, count(*), last(a) from t1 state_window(s)',
  ],
];

/** The query with its result: one row as a comment, and several as a table. */
async function example(sql: string): Promise<string[]> {
  const { columns, rows } = await query(sql, world);
  const cells = rows.map((row) => row.map((value, i) => printed(value, columns[i]!.type)));
  if (cells.length === 1) return [sqlBlock([sql, `-- ${cells[0]!.join(' | ')}`])];
  const names = columns.map(({ name }) => `\`${name}\``);
  const lines = [names, columns.map(() => '---'), ...cells];
  return [sqlBlock([sql]), lines.map((line) => `| ${line.join(' | ')} |`).join('\n')];
}

function sqlBlock(lines: readonly string[]): string {
  return ['```sql', ...lines, '```'].join('\n');
}

function printed(value: Value, type: SqlType): string {
  if (value === null) return 'NULL';
  if (type !== SqlType.TIMESTAMP) {
    return typeof value === 'number' ? String(Number(value.toPrecision(10))) : String(value);
  }
  return new Date(Number(value)).toISOString().replace('T', ' ').replace('Z', '');
}

async function page(): Promise<string> {
  const parts = [
    '# Functions and windows',
    '<!-- Generated by packages/query/src/functions/reference.test.ts. -->',
    'The examples use this data:',
    exampleTables(),
    '# Aggregate, selector and time-series functions',
    'Arguments may be expressions (`sum(a * f)`), and results may be used in expressions (`round(avg(f), 1)`). NULL is skipped unless stated otherwise. In dialect 2, empty input returns no row, even for `count`. A *tick* is one unit of the database precision. For infinities and large numbers, see [types](types.md#infinities-and-large-numbers).',
    ...functionIndex(),
  ];
  for (const { name, aliases, doc } of allFunctions) {
    parts.push(
      `## ${name}`,
      `\`${doc.usage}\``,
      described(doc.description, aliases),
      ...(await example(doc.example)),
    );
  }
  parts.push(
    '# Scalar functions',
    'Scalar functions are allowed in any expression. NULL input gives NULL unless stated otherwise. See also the [operators](../query/select.md#rows-and-expressions) and [window functions](../query/windows.md#window-functions).',
    "`now()`, `today()` and `timezone()` return the statement's start time, the preceding midnight, and the session time zone. Date and time functions use that zone, and take a timestamp, a number of ticks or a time string; an invalid string gives NULL.",
  );
  for (const { name, aliases, doc } of scalarFunctions) {
    if (doc !== undefined)
      parts.push(
        `## ${name}`,
        `\`${doc.usage}\``,
        described(doc.description, aliases),
        ...(await example(doc.example)),
      );
  }
  parts.push('# Groups and windows');
  for (const [title, description, sql] of clauses)
    parts.push(`## ${title}`, description, ...(await example(sql)));
  return `${parts.join('\n\n')}\n`;
}

function functionIndex(): string[] {
  const link = ({ name }: FunctionDefinition): string => `[${name}](#${name.replaceAll(' ', '-')})`;
  const merging = allFunctions.filter(
    ({ mixesSeries, bySeries, family }) =>
      mixesSeries && bySeries === undefined && family !== 'series',
  );
  const shortcuts = allFunctions
    .filter(({ doc }) => doc.statistics !== 'none')
    .map(({ name, doc }) => `\`${name}\` (${doc.statistics})`);
  return [
    `${allFunctions.map(link).join(', ')}.`,
    `These [refuse a group of several tables](../query/windows.md#several-tables-in-one-group), so use \`partition by tbname\` on a supertable: ${merging.map(link).join(', ')}.`,
    `These are faster, because they need not decode every row: ${shortcuts.join(', ')}.`,
  ];
}

function described(description: string, aliases: readonly string[] = []): string {
  if (aliases.length === 0) return description;
  return `${description} Also named ${aliases.map((name) => `\`${name}\``).join(' and ')}.`;
}

function exampleTables(): string {
  const lines = tables.flatMap(({ name, g, rows }) => {
    const values = rows.map(([seconds, a, f, s]) => `(${T + seconds * 1000}, ${a}, ${f}, '${s}')`);
    return [
      `create table ${name} using st tags (${g});`,
      `insert into ${name} values ${values.join(' ')};`,
    ];
  });
  const supertable = 'create table st (ts timestamp, a int, f double, s binary(8)) tags (g int);';
  return sqlBlock([supertable, ...lines]);
}

test('docs/reference/functions.md is up to date', async () => {
  await expect(await page()).toMatchFileSnapshot('../../../../docs/reference/functions.md');
});

/** What the binder resolves itself, without a definition. */
const BUILT_IN =
  '_wduration _wend _wstart client_version current_user server_status server_version today';

test('the names that the shell completes are up to date', async () => {
  const documented = [...allFunctions, ...scalarFunctions].filter(({ doc }) => doc !== undefined);
  const names = new Set([
    ...documented.flatMap(({ name, aliases = [] }) => [name, ...aliases]),
    ...windowFunctions.keys(),
    ...BUILT_IN.split(' '),
  ]);
  const words = [...names].filter((name) => /^\w+$/u.test(name)).toSorted();
  const lines = [
    '/** Generated by packages/query/src/functions/reference.test.ts, so that the shell needs no engine. */',
    'export const FUNCTION_NAMES: readonly string[] = [',
    ...words.map((word) => `  '${word}',`),
    '];\n',
  ];
  await expect(lines.join('\n')).toMatchFileSnapshot('../../../taos/src/editor/function-names.ts');
});
