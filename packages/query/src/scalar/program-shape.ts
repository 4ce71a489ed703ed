import { SqlType } from '@tdnode/common';
import type { Program, Step } from '@tdnode/contracts';
import { findScalar } from './table.ts';
import { UTC, steadyWithin, tickUs, type TimeShape } from './time-shape.ts';
import { INTERVAL } from './value-types.ts';

/** These types can hold a time in ticks, or in any coarser unit, without an overflow. */
const WIDE_TYPES: ReadonlySet<SqlType> = new Set([
  SqlType.TIMESTAMP,
  SqlType.BIGINT,
  SqlType.DOUBLE,
]);
const MAX_INT = 2 ** 31 - 1;

/** How a program's value follows the time of the rows of one table. Undefined if that is unknown. */
export function timeShapeOf(program: Program): TimeShape | undefined {
  const shapes: TimeShape[] = [];
  for (const step of program.steps) {
    const shape = shapeOfStep(step, shapes, program);
    // Every step contributes to the result, so one without a shape leaves the program without one.
    if (shape === undefined) return undefined;
    shapes.push(shape);
  }
  return shapes.at(-1);
}

function shapeOfStep(
  step: Step,
  shapes: readonly TimeShape[],
  program: Program,
): TimeShape | undefined {
  switch (step.kind) {
    case 'column':
      return undefined;
    case 'time':
      return { kind: 'line', zone: UTC, shiftMs: 0, unitUs: tickUs(program.precision) };
    case 'tag':
    case 'tbname':
      return { kind: 'steady', buckets: [] };
    case 'constant':
      return { kind: 'constant', value: step.value };
    case 'call':
      return shapeOfCall(step, shapes, program);
  }
}

function shapeOfCall(
  { name, args: positions, type, zone }: Extract<Step, { kind: 'call' }>,
  shapes: readonly TimeShape[],
  program: Program,
): TimeShape | undefined {
  const { overTime, isVolatile } = findScalar(name)!;
  if (isVolatile === true) return undefined;
  const args = positions.map((at) => shapes[at]!);
  const own = overTime?.({ args, type, zone: zone ?? program.zone, precision: program.precision });
  if (own !== undefined && holds(type, own)) return own;
  const all = args.map(steadyWithin);
  if (!all.every((buckets) => buckets !== undefined)) return undefined;
  return { kind: 'steady', buckets: [...new Set(all.flat())] };
}

/** Whether a type holds all values of a shape. */
function holds(type: SqlType, shape: TimeShape): boolean {
  if (shape.kind === 'steady' || WIDE_TYPES.has(type)) return true;
  if (shape.kind !== 'elapsed') return false;
  const units = (shape.period.grid.widthMs * 1000) / shape.unitUs;
  return type === INTERVAL.type || (type === SqlType.INT && units <= MAX_INT);
}
