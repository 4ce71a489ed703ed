/** A whole random query for a seed: common table expressions, then a select or a set operation. */
import { deviceSelect } from './devices.ts';
import { lateralSelect } from './laterals.ts';
import { linkSelect } from './links.ts';
import { lookupSelect } from './lookups.ts';
import { periodSelect } from './periods.ts';
import { pivotSelect } from './pivots.ts';
import { original, rewritten } from './rewrites.ts';
import { select } from './select.ts';
import { seriesSelect } from './series.ts';
import {
  clause,
  Dice,
  EXACT_TYPES,
  list,
  sql,
  type Maker,
  type Query,
  type Wanted,
} from './sql.ts';
import { direction } from './window-functions.ts';

export interface Case extends Pick<Query, 'td' | 'columns' | 'orderedBy'> {
  readonly dialect: 2 | 3;
  /** Another text for TDnode with the same result. */
  readonly rewritten: string;
  /** Undefined if DuckDB lacks a function of the query. */
  readonly duck: string | undefined;
  /** Whether it may read enough rows to spill. */
  readonly isLarge: boolean;
  /** Whether most of its work goes table by table. */
  readonly isByDevice: boolean;
}

/** The generators of one kind of query each, by the names that `TDNODE_ONLY` takes. */
const SPECIALS = {
  devices: deviceSelect,
  laterals: lateralSelect,
  links: linkSelect,
  lookups: lookupSelect,
  periods: periodSelect,
  pivots: pivotSelect,
};
export type Special = keyof typeof SPECIALS;

export function makeCase(seed: number, only?: Special): Case {
  const dice = new Dice(seed);
  let names = 0;
  const drawn = dice.chance(0.02) ? 'size' : dice.chance(0.3) ? 'time' : 'any';
  const theme = only === undefined ? drawn : 'any';
  const isSeries = theme === 'time' && dice.chance(0.15);
  const isSpecial = only !== undefined || (theme === 'any' && dice.chance(0.45));
  const specials =
    only === undefined ? [deviceSelect, ...Object.values(SPECIALS)] : [SPECIALS[only]];
  const special = isSpecial ? dice.pick(specials) : undefined;
  const maker: Maker = {
    dice,
    dialect: !isSeries && !special && dice.chance(0.15) ? 2 : 3,
    theme,
    wrappers: [],
    named: new Map(),
    name: (prefix) => prefix + String(++names),
    query: (wanted) =>
      !wanted.atMostOneRow && !wanted.outer?.length && dice.chance(0.12)
        ? setOperation(maker, wanted)
        : select(maker, wanted),
  };
  while (theme === 'any' && maker.named.size < 2 && dice.chance(0.12)) {
    const query = maker.query({ depth: 0 });
    maker.named.set(maker.name('q'), query);
  }
  const depth = dice.pick({ any: [0, 0, 1, 1, 1, 1, 1, 2], time: [0, 0, 0, 1], size: [0] }[theme]);
  const query = isSeries
    ? { ...seriesSelect(maker), duck: '' }
    : (special?.(maker) ?? maker.query({ depth }));
  const definitions = [...maker.named].map(([name, one]) => sql`${name} as (${one})`);
  const wrappers = maker.wrappers.map((text) => sql`${text}`);
  const { td, duck } = sql`${clause('with', definitions)} ${query}`;
  return {
    td: original(td),
    rewritten: rewritten(sql`${clause('with', [...wrappers, ...definitions])} ${query}`.td),
    duck: isSeries ? undefined : duck,
    columns: query.columns,
    orderedBy: query.orderedBy,
    dialect: maker.dialect,
    isLarge: theme === 'size' || / from sl\b/.test(td),
    isByDevice: special === deviceSelect,
  };
}

function setOperation(maker: Maker, wanted: Wanted): Query {
  const { dice, dialect } = maker;
  const types = wanted.types ?? dice.several(1, 2, () => dice.pick(EXACT_TYPES));
  const branches = dice.several(2, dice.chance(0.3) ? 3 : 2, () =>
    select(maker, { depth: Math.max(0, wanted.depth - 1), types }),
  );
  const operators = [
    'union',
    'union all',
    'union all',
    'except',
    'except all',
    'intersect',
    'intersect all',
  ];
  const text = list(
    branches.map((branch, i) => {
      const isEnclosed = /order by|limit/.test(branch.td) || dice.chance(0.3);
      return sql`${i === 0 ? '' : ` ${dice.pick(operators)} `}${isEnclosed ? sql`(${branch})` : branch}`;
    }),
    '',
  );
  const { columns } = branches[0]!;
  // In dialect 2, an order after `union all` belongs to the last select.
  const keys =
    dialect === 3 && dice.chance(0.4)
      ? columns.map((column, i) => sql`${dice.chance(0.5) ? column : i + 1}${direction(dice)}`)
      : [];
  const limit =
    keys.length > 0 && dice.chance(0.5)
      ? ` limit ${dice.between(1, 9)} offset ${dice.between(0, 2)}`
      : '';
  return {
    ...sql`${text}${clause('order by', keys)}${limit}`,
    columns,
    key: undefined,
    time: undefined,
    size: branches.reduce((sum, { size }) => sum + size, 0),
    orderedBy: keys.map((_, i) => i),
  };
}
