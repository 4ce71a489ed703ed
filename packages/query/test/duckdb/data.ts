/** The tables that generated queries read, and seeded rows for them. */
import { Dice, type Type } from './sql.ts';

/** Rows lie in these 20 minutes, which cross the end of a year. */
export const BEGIN_MS = Date.UTC(2020, 11, 31, 23, 50);
export const SECONDS = 1200;
export const MIDNIGHT = 600;

export const TEXTS = ['a', 'a', 'b', 'B', 'ab', 'abc', 'b中', '中', ''];

interface Column {
  readonly name: string;
  readonly declared: string;
  readonly type: Type;
}

const column = (name: string, declared: string, type: Type): Column => ({ name, declared, type });

/** The columns that every table has after `ts`. */
export const COLUMNS = [
  column('i', 'int', 'int'),
  column('k', 'tinyint', 'int'),
  column('n', 'bigint', 'int'),
  column('d', 'double', 'float'),
  column('f', 'float', 'float'),
  column('s', 'binary(8)', 'text'),
  column('u', 'nchar(4)', 'text'),
  column('b', 'bool', 'bool'),
  column('w', 'timestamp', 'time'),
];
export const TAGS = [column('g', 'int', 'int'), column('site', 'binary(8)', 'text')];

export interface Table {
  readonly name: string;
  readonly kind: 'supertable' | 'child' | 'normal';
  readonly size: number;
  /** Whether the child tables have rows at the same timestamps. */
  readonly sharesTimes: boolean;
}

/** The number of rows in each child table. No two rows of `sb` have the same time, and `se` has no tables. `sd` has enough rows per table for plans by tag, and `sl` is large enough to spill. */
const SUPERTABLES = {
  sa: [12, 9, 0, 14, 1, 8, 10],
  sb: [10, 0, 12, 6, 9],
  sc: [260, 30],
  sd: [50, 45, 90, 0, 70, 1, 50, 40, 80],
  se: [],
  sl: [900, 900, 900, 900, 900, 900],
};
/** `nd` is a dimension table: its `i` is unique, and its times are hours before the others. The row of `n1` is at second 0. */
const NORMAL_TABLES = { na: 16, nb: 5, nd: 7, ne: 0, n1: 1 };

export const TABLES: readonly Table[] = [
  ...Object.entries(SUPERTABLES).flatMap(([name, sizes]: [string, number[]]): Table[] => [
    {
      name,
      kind: 'supertable',
      size: sizes.reduce((a, b) => a + b, 0),
      sharesTimes: name !== 'sb',
    },
    ...sizes.map((size, i): Table => ({ name: name + i, kind: 'child', size, sharesTimes: false })),
  ]),
  ...Object.entries(NORMAL_TABLES).map(([name, size]): Table => ({
    name,
    kind: 'normal',
    size,
    sharesTimes: false,
  })),
];

const DUCK_TYPES = {
  int: 'bigint',
  float: 'double',
  inexact: 'double',
  text: 'varchar',
  bool: 'boolean',
  time: 'timestamp',
};

export function duckType(type: Type): string {
  return DUCK_TYPES[type];
}

/** A time as a string that both systems read. */
export function timeText(second: number): string {
  return `'${new Date(BEGIN_MS + second * 1000).toISOString().slice(0, 19).replace('T', ' ')}'`;
}

/** A literal from a range so small that values repeat. */
export function literalText(dice: Dice, type: Type): string {
  if (type === 'int') return String(dice.between(-2, 6));
  if (type === 'text') return `'${dice.pick(TEXTS)}'`;
  if (type === 'bool') return String(dice.chance(0.5));
  if (type === 'time') return timeText(20 * dice.between(0, SECONDS / 20));
  return (dice.between(-6, 14) / 4).toFixed(2);
}

/** `site` is unique. `g` is shared by every second, third or fourth table, which may or may not share a vgroup. */
function deviceTags(table: number, seed: number): string {
  const site = [...new Set(TEXTS)].map((text) => `'${text}'`)[table] ?? 'null';
  return `${table % [3, 2, 3, 4][seed % 4]!}, ${site}`;
}

export interface DataSet {
  readonly ticksPerMs: number;
  /** The statements that create it in TDnode, in the database `db`, and in DuckDB. */
  readonly td: readonly string[];
  readonly duck: readonly string[];
}

/** In TDnode, the rows arrive out of order in three parts, with a flush after the first two. */
export function makeDataSet(seed: number, db: string): DataSet {
  const dice = new Dice(seed);
  const cells = (columns: readonly Column[], nulls: number): string =>
    columns.map(({ type }) => (dice.chance(nulls) ? 'null' : literalText(dice, type))).join(', ');
  const declared = (columns: readonly Column[]): string =>
    columns.map((one) => `${one.name} ${one.declared}`).join(', ');
  const td = [
    `create database ${db} keep 36500 days 1 minrows 10 maxrows 200 cache 1 blocks 3 cachelast ${seed % 2} precision '${['ms', 'us', 'ns'][seed % 3]}'`,
  ];
  const duckColumns = [...COLUMNS, ...TAGS]
    .map(({ name, type }) => `${name} ${duckType(type)}`)
    .join(', ');
  const duck = TABLES.flatMap(({ name, kind }) =>
    kind === 'supertable' ? [name, `${name}_tables`] : name,
  ).map((name) => `create or replace table ${name} (ts timestamp, ${duckColumns}, tbname varchar)`);
  const parts: string[][] = [[], [], []];
  const fill = (name: string, size: number, tags: string, taken: Set<number>): void => {
    const nulls = dice.pick([0, 0.15, 0.15, 0.5]);
    const step = size > 300 ? 1 : size > 50 ? 2 : 20;
    const onlyPart = dice.pick([0, 2, undefined, undefined]);
    const rows: string[] = [];
    while (rows.length < size) {
      const second = name === 'n1' ? 0 : step * dice.between(0, SECONDS / step - 1);
      if (taken.has(second)) continue;
      taken.add(second);
      const row =
        name === 'nd'
          ? `${timeText(second - 7200)}, ${rows.length - 1}, ${cells(COLUMNS.slice(1), nulls)}`
          : `${timeText(second)}, ${cells(COLUMNS, nulls)}`;
      parts[onlyPart ?? dice.between(0, 2)]!.push(`${db}.${name} values (${row})`);
      rows.push(`(${row}, ${tags}, '${name}')`);
    }
    if (size > 0) duck.push(`insert into ${name} values ${rows.join(', ')}`);
  };
  for (const [parent, sizes] of Object.entries(SUPERTABLES)) {
    td.push(
      `create table ${db}.${parent} (ts timestamp, ${declared(COLUMNS)}) tags (${declared(TAGS)})`,
    );
    const taken = new Set<number>();
    for (const [i, size] of sizes.entries()) {
      const name = parent + i;
      const tags = parent === 'sd' || parent === 'sl' ? deviceTags(i, seed) : cells(TAGS, 0.25);
      td.push(`create table ${db}.${name} using ${db}.${parent} tags (${tags})`);
      fill(name, size, tags, parent === 'sb' ? taken : new Set());
      duck.push(
        `insert into ${parent} from ${name}`,
        `insert into ${parent}_tables (g, site, tbname) values (${tags}, '${name}')`,
      );
    }
  }
  for (const [name, size] of Object.entries(NORMAL_TABLES)) {
    td.push(`create table ${db}.${name} (ts timestamp, ${declared(COLUMNS)})`);
    fill(name, size, 'null, null', new Set());
  }
  for (const [i, part] of parts.entries()) {
    if (part.length > 0) td.push(`insert into ${part.join(' ')}`);
    if (i < 2) td.push(`flush database ${db}`);
  }
  return { ticksPerMs: 1000 ** (seed % 3), td, duck };
}
