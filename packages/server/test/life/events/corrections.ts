/** Updates and deletes, each of one table, one site or the whole supertable. */
import type { Dice } from '@tdnode/testkit';
import { rowsOf, type Mark, type Span, type Table, type TableRow } from '../reference.ts';
import { literal, type World } from '../world.ts';
import { onTable, pickSpan, pickTime, type LifeEvent } from './event.ts';

interface Target {
  readonly kind: 'table' | 'site' | 'all';
  readonly name: string;
  /** Ends where the condition on rows follows. */
  readonly where: string;
  readonly tables: readonly Table[];
}

function onTarget(
  weight: number,
  play: (world: World, target: Target, dice: Dice) => Promise<void>,
): LifeEvent {
  return onTable(weight, (world, table, dice) => {
    const { live } = world.reference;
    const ofSite = live.filter(({ site }) => site === table.site);
    const targets: Target[] = [
      { kind: 'table', name: table.name, where: 'where', tables: [table] },
      { kind: 'site', name: 'm', where: `where site = '${table.site}' and`, tables: ofSite },
      { kind: 'all', name: 'm', where: 'where', tables: live },
    ];
    const target = dice.pick(world.requests.isUnderFault ? targets.slice(0, 1) : targets)!;
    return play(world, target, dice);
  });
}

function rowsIn(tables: readonly Table[], { from, to }: Span): TableRow[] {
  return rowsOf(tables).filter(({ ts }) => ts >= from && ts <= to);
}

function conditionOf({ from, to }: Span): string {
  if (from === to) return `ts = ${literal(to)}`;
  if (from === -Infinity) return `ts <= ${literal(to)}`;
  return `ts between ${literal(from)} and ${literal(to)}`;
}

async function deleteTimes(world: World, target: Target, span: Span): Promise<void> {
  // Without a condition on tags, it reaches dropped tables too.
  const reached = world.reference.tables.filter(({ state }) => state !== 'purged');
  const rows = rowsIn(target.kind === 'all' ? reached : target.tables, span);
  const marks = span.from === span.to ? [] : markRange(world, target, span);
  const text = `delete from ${target.name} ${target.where} ${conditionOf(span)}`;
  await world.requests.change(text, { kind: 'delete', rows, marks }, target.name);
  for (const { table, ts } of rows) table.rows.delete(ts);
}

function markRange({ reference }: World, { kind, tables }: Target, span: Span): Mark[] {
  const losing = tables.filter((table) => rowsIn([table], span).length > 0);
  const marked = { table: tables, site: losing, all: [undefined] }[kind];
  // Beyond the present, only the rows that it takes can be in a result.
  const last = Math.max(reference.now, ...rowsIn(tables, span).map(({ ts }) => ts));
  const taken = { from: span.from, to: Math.min(span.to, last) };
  const marks = marked.map((table) => reference.mark('range', table, taken));
  for (const mark of marks) mark.mayBeRefilled = losing.length === 0;
  return marks;
}

function update(expression: string, newValue: (before: number) => number): LifeEvent {
  return onTarget(3, async (world, { name, where, tables }, dice) => {
    const span = pickSpan(world, dice);
    const rows = rowsIn(tables, span);
    const text = `update ${name} set v = ${expression} ${where} ${conditionOf(span)}`;
    await world.requests.change(text, { kind: 'update', rows, newValue }, name);
    for (const row of rows) world.reference.put(row.table, { ...row, v: newValue(row.v) });
  });
}

export const CORRECTIONS = {
  update: update('v + 17', (before) => before + 17),
  updateToConstant: update('55', () => 55),
  deleteByValue: onTarget(3, async (world, { name, where, tables }, dice) => {
    const span = pickSpan(world, dice);
    const least = dice.below(60);
    const rows = rowsIn(tables, span).filter(({ v }) => v >= least);
    const text = `delete from ${name} ${where} ${conditionOf(span)} and v >= ${least}`;
    await world.requests.change(text, { kind: 'delete', rows, marks: [] }, name);
    for (const { table, ts } of rows) table.rows.delete(ts);
  }),
  deleteTime: onTarget(3, (world, target, dice) => {
    const span = pickSpan(world, dice);
    const ts = rowsIn(target.tables, span)[0]?.ts ?? span.from;
    return deleteTimes(world, target, { from: ts, to: ts });
  }),
  deleteRange: onTarget(2, (world, target, dice) =>
    deleteTimes(world, target, pickSpan(world, dice)),
  ),
  deleteOlder: onTarget(2, (world, target, dice) =>
    deleteTimes(world, target, { from: -Infinity, to: pickTime(world, dice) }),
  ),
};
