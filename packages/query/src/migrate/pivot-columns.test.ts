import { expect, test } from 'vitest';
import { hasCutPivotNames, withCurrentPivotNames } from './pivot-columns.ts';

const PATH = 'ns=2;s=Plant1.Line4.Packaging.Station12.Conveyor.Drive.Motor.Bearing';
const PIVOT = `m pivot (last(v) for point in ('${PATH}.Temperature', '${PATH}.Vibration') group by device)`;
/** The former and today's names of both columns. */
const NAMES = {
  $old1: PATH.slice(0, 64),
  $old2: `${PATH.slice(0, 62)}_1`,
  $new1: 'ns=2;s=Plant1.Line4.....Conveyor.Drive.Motor.Bearing.Temperature',
  $new2: 'ns=2;s=Plant1.Line4....12.Conveyor.Drive.Motor.Bearing.Vibration',
};

function stored(select: string) {
  const text = select
    .replaceAll('$pivot', PIVOT)
    .replaceAll(/\$\w+/gu, (key) => `\`${NAMES[key]}\``);
  return { sql: `create view d.x as ${text}`, dialect: 3, sessionDb: 'd' } as const;
}

const VIEWS = {
  wide: stored('select * from $pivot'),
  passed: stored('select device, $new1 from wide'),
  named: stored('select device, $old1 from wide'),
  circle: stored('select * from circle'),
};

const catalog = {
  view: (_db: string, name: string) => VIEWS[name],
  columns: (_db: string, name: string) => (name === 'copy' ? [NAMES.$old1] : ['v']),
};

test.each([
  ['select $old1, $old2 as b from $pivot', 'select $new1 as $old1, $new2 as b from $pivot'],
  ['select w.$old2 b from wide w where $old1>0', 'select w.$new2 b from wide w where $new1>0'],
  ['select $old1 a from (select * from passed)', 'select $new1 a from (select * from passed)'],
  ['select * from wide order by $old2', 'select * from wide order by $new2'],
  [
    'select $old1 from wide union all select $old2 b from wide order by $old1',
    'select $new1 as $old1 from wide union all select $new2 b from wide order by $old1',
  ],
  [
    'with w as (select $old1 a from wide) select * from w join w x on w.a = x.a',
    'with w as (select $new1 a from wide) select * from w join w x on w.a = x.a',
  ],
  [
    'select 1 from wide join m on $old1 = v where exists (select 1 from m where v > $old2)',
    'select 1 from wide join m on $new1 = v where exists (select 1 from m where v > $new2)',
  ],
  ['select last($old1, $old2) from wide', 'select last($new1, $new2) from wide'],
  [
    'select max($old1) from wide',
    `select max($new1) as \`max(\`\`${PATH.slice(0, 59)}\` from wide`,
  ],
])('%s is rewritten, once', (before, after) => {
  expect(withCurrentPivotNames(stored(before), catalog)).toBe(stored(after).sql);
  expect(withCurrentPivotNames(stored(after), catalog)).toBe(stored(after).sql);
});

test.each([
  'select $old1 from named',
  'select $old1 from wide, copy',
  'select 1 from wide where exists (select 1 from copy where $old1 > 0)',
  'select $new1 as $old2 from wide order by $old2',
  'select $old1 from circle',
])('%s names no pivot column in the former way', (select) => {
  expect(withCurrentPivotNames(stored(select), catalog)).toBe(stored(select).sql);
});

test('only a pivot with long names makes a rewrite necessary', () => {
  const short = stored("select * from m pivot (last(v) for point in ('a') group by device)");
  expect([VIEWS.wide, VIEWS.named, short].map(hasCutPivotNames)).toEqual([true, false, false]);
});
