/** Random calls with `over`, and the keys of `order by`. */
import { aggregateCall } from './aggregates.ts';
import { anyColumn, anyValue, literal, type Site } from './expressions.ts';
import { clause, sql, typed, type Dice, type Sql, type Value } from './sql.ts';

/** What follows a key of `order by`. In TDnode, NULL is less than all values. */
export function direction(dice: Dice): Sql {
  const isDescending = dice.chance(0.4);
  const word = isDescending ? ' desc' : '';
  if (dice.chance(0.25)) return sql`${word} nulls ${dice.pick(['first', 'last'])}`;
  return { td: word, duck: `${word} nulls ${isDescending ? 'last' : 'first'}` };
}

/** Functions that depend on the order of peers are used only if `key` tells all rows apart. `isBare`: only columns, no expressions. */
export function windowCall(
  site: Site,
  key: readonly Value[] | undefined,
  isBare: boolean,
  partition?: readonly Value[],
): Value {
  const { maker } = site;
  const { dice } = maker;
  const value = (): Value => (isBare ? anyColumn(site) : anyValue(site));
  const call = (): Value => {
    const argument = anyColumn(site);
    return isBare ? typed(argument.type, sql`max(${argument})`) : aggregateCall(site);
  };
  const partitionBy = clause(
    'partition by',
    partition ?? dice.several(0, dice.chance(0.2) ? 2 : 1, value),
  );
  const over = (keys: readonly Value[], frame: Sql | string = ''): Sql =>
    sql`over (${partitionBy}${clause(
      'order by',
      keys.map((one) => sql`${one}${direction(dice)}`),
    )}${frame})`;
  const applied = (inner: Value, window: Sql): Value =>
    typed(
      inner.type,
      sql`(${inner} ${window})${{ td: '', duck: inner.type === 'int' ? '::bigint' : '' }}`,
    );
  if (key !== undefined && dice.chance(0.55)) {
    const total = [...dice.several(key.length === 0 ? 1 : 0, 1, value), ...key];
    const argument = value();
    const rows = frameOf(dice, 'rows', (size) => sql`${size}`);
    const fallback = dice.chance(0.4)
      ? sql`, ${dice.between(0, 3)}, ${literal(maker, argument.type)}`
      : '';
    return dice.either(
      () =>
        applied(
          typed('int', sql`${dice.pick(['row_number()', 'row_number()', 'ntile(3)'])}`),
          over(total),
        ),
      () =>
        applied(
          typed(argument.type, sql`${dice.pick(['lag', 'lead'])}(${argument}${fallback})`),
          over(total),
        ),
      () =>
        applied(
          typed(
            argument.type,
            dice.pick([
              sql`first_value(${argument})`,
              sql`last_value(${argument})`,
              sql`nth_value(${argument}, 2)`,
            ]),
          ),
          over(total, rows),
        ),
      () => applied(call(), over(total, rows)),
    );
  }
  return dice.either(
    () =>
      applied(
        typed('int', sql`${dice.pick(['rank', 'dense_rank'])}()`),
        over(dice.several(1, 2, value)),
      ),
    () =>
      applied(
        typed('inexact', sql`${dice.pick(['percent_rank', 'cume_dist'])}()`),
        over([value()]),
      ),
    () => applied(call(), over(dice.several(0, 2, value))),
    () => {
      const by = value();
      if (by.type === 'text' || by.type === 'bool')
        return applied(call(), over([by], ' range between current row and unbounded following'));
      const offset = (size: number): Sql =>
        by.type === 'time'
          ? { td: `${size * 40}s`, duck: `interval ${size * 40} second` }
          : sql`${size}`;
      return applied(call(), over([by], frameOf(dice, 'range', offset)));
    },
  );
}

function frameOf(dice: Dice, unit: string, offset: (size: number) => Sql): Sql {
  const places = dice.several(2, 2, () => dice.between(-3, 3)).toSorted((a, b) => a - b);
  const [from, to] = places.map((place, i) => {
    if (dice.chance(0.2)) return sql`unbounded ${i === 0 ? 'preceding' : 'following'}`;
    return place === 0
      ? sql`current row`
      : sql`${offset(Math.abs(place))} ${place < 0 ? 'preceding' : 'following'}`;
  });
  return sql` ${unit} between ${from!} and ${to!}`;
}
