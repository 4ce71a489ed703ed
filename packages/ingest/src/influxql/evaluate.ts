/**
 * Computes the columns of a `select` over the points of one series, as InfluxDB 1.6.7 does: windows, functions of windows, filling, functions
 * from window to window, arithmetic. What the vnodes have aggregated already (`answers`) goes the same way from there on. Pure.
 */
import { castValue, operationOf, scalars, withSecond } from './arithmetic.ts';
import { InfluxQueryError, floorDivided } from './condition.ts';
import type { Column } from './expand.ts';
import { fillNulls } from './fill.ts';
import { integralOf } from './integral.ts';
import { reducers, type Reducer } from './reducers.ts';
import { numberOf, type PointGroup, type Stream, type Value } from './stream.ts';
import type { Expression, Fill, Window } from './syntax.ts';
import { transforms } from './transform.ts';

type Call = Extract<Expression, { kind: 'call' }>;

/** Windows, and what they are filled with. */
export interface Shape {
  readonly window: Window | undefined;
  readonly fill: Fill;
  /** First and last time that is asked for, nanoseconds; the last one is known where there are windows. */
  readonly from: bigint | undefined;
  readonly to: bigint | undefined;
  /** Windows that an answer may have; throws when there are more. */
  readonly maxWindows: number;
}

/** Rows by time: one value a column. */
export interface Rows {
  readonly times: readonly bigint[];
  readonly columns: readonly (readonly Value[])[];
}

/** The calls of many values within an expression, the outermost of each branch. */
export function reducersIn(expression: Expression): readonly Call[] {
  if (expression.kind === 'binary')
    return [...reducersIn(expression.left), ...reducersIn(expression.right)];
  if (expression.kind !== 'call') return [];
  if (isReducer(expression.name)) return [expression];
  return expression.args.flatMap(reducersIn);
}

function isReducer(name: string): boolean {
  return Object.hasOwn(reducers, name) || name === 'integral';
}

/** What one call is told from another by. */
export function callKey({ name, args }: Call): string {
  return JSON.stringify([name, args], (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
}

/** The start of the window that has a time. */
export function windowStart(time: bigint, { every, offset }: Window): bigint {
  return floorDivided(time - offset, every) * every + offset;
}

/** Whether functions go over the points as they are, one value a point. */
export function isPlain(columns: readonly Column[]): boolean {
  return columns.every(({ expression }) => !hasSteps(expression));
}

/** Whether an expression holds a function that is not computed point by point. */
function hasSteps(expression: Expression): boolean {
  if (expression.kind === 'binary') return hasSteps(expression.left) || hasSteps(expression.right);
  if (expression.kind !== 'call') return false;
  return !Object.hasOwn(scalars, expression.name) || expression.args.some(hasSteps);
}

/** Throws InfluxQueryError for unknown functions, and where columns cannot stand beside each other: a field or tag needs a point that was chosen. */
export function checkColumns(columns: readonly Column[]): void {
  for (const { expression } of columns) checkNames(expression);
  const hasField = columns.some(({ expression }) => expression.kind === 'reference');
  if (hasField && !isPlain(columns) && !hasOneChoice(columns))
    throw new InfluxQueryError('mixing aggregate and non-aggregate queries is not supported');
}

function checkNames(expression: Expression): void {
  if (expression.kind === 'binary') {
    checkNames(expression.left);
    checkNames(expression.right);
  } else if (expression.kind === 'call') {
    const { name, args } = expression;
    if (!isReducer(name) && !Object.hasOwn(transforms, name) && !Object.hasOwn(scalars, name))
      throw new InfluxQueryError(`undefined function ${name}()`);
    args.forEach(checkNames);
  }
}

/** Computes all columns, which `checkColumns` has seen; throws InfluxQueryError. */
export function evaluate(columns: readonly Column[], group: PointGroup, shape: Shape): Rows {
  const evaluator = new Evaluator(columns, group, shape);
  if (isPlain(columns)) return evaluator.points(columns);
  const isField = ({ expression }: Column): boolean => expression.kind === 'reference';
  if (!columns.some(isField))
    return joined(columns.map(({ expression }) => evaluator.streamOf(expression)));
  const chosen = columns.find((column) => !isField(column))!;
  const { times, values, points = [] } = evaluator.streamOf(chosen.expression);
  return {
    times,
    columns: columns.map(({ expression }) => {
      if (expression.kind !== 'reference') return values;
      const column = group.columns.get(expression.name);
      return points.map((point) => column?.[point] ?? null);
    }),
  };
}

/** Rows of several streams: values of one time stand in one row. */
function joined(streams: readonly Stream[]): Rows {
  if (streams.length === 1) return { times: streams[0]!.times, columns: [streams[0]!.values] };
  const rows = new Map<string, { readonly time: bigint; readonly values: Value[] }>();
  for (const [i, { times, values }] of streams.entries()) {
    let again = 0;
    for (const [at, time] of times.entries()) {
      again = at > 0 && times[at - 1] === time ? again + 1 : 0;
      const key = `${time},${again}`;
      let row = rows.get(key);
      if (row === undefined) rows.set(key, (row = { time, values: streams.map(() => null) }));
      row.values[i] = values[at]!;
    }
  }
  const sorted = [...rows.values()].sort((a, b) =>
    a.time < b.time ? -1 : a.time > b.time ? 1 : 0,
  );
  return {
    times: sorted.map(({ time }) => time),
    columns: streams.map((_, i) => sorted.map(({ values }) => values[i]!)),
  };
}

class Evaluator {
  readonly #group: PointGroup;
  readonly #shape: Shape;
  /** Whether the time of the answer is that of a chosen point. */
  readonly #hasOneChoice: boolean;

  constructor(columns: readonly Column[], group: PointGroup, shape: Shape) {
    this.#group = group;
    this.#shape = shape;
    this.#hasOneChoice = hasOneChoice(columns);
  }

  /** A row a point; points without any of the fields are none. */
  points(columns: readonly Column[]): Rows {
    const { times } = this.#group;
    const values = columns.map(({ expression }) => this.streamOf(expression).values);
    const fields = values.filter((_, i) => !columns[i]!.isTag);
    const kept = Array.from(times.keys()).filter((row) => fields.some((all) => all[row] !== null));
    return {
      times: kept.map((row) => times[row]!),
      columns: values.map((all) => kept.map((row) => all[row]!)),
    };
  }

  streamOf(expression: Expression): Stream {
    const { times, columns } = this.#group;
    switch (expression.kind) {
      case 'reference': {
        const { name, cast } = expression;
        const values = columns.get(name) ?? times.map(() => null);
        return { times, values: values.map((value) => castValue(value, cast)) };
      }
      case 'binary':
        return this.#combined(expression.operator, expression.left, expression.right);
      case 'call':
        return this.#called(expression);
      default:
        throw new InfluxQueryError(`invalid expression: ${expression.kind}`);
    }
  }

  #called(call: Call): Stream {
    const { name, args } = call;
    const [inner, second] = args;
    if (inner === undefined) throw new InfluxQueryError(`${name}() needs a field`);
    if (name === 'integral') return this.#integral(inner, second);
    if (Object.hasOwn(reducers, name)) return this.#filled(this.#reduced(call), name);
    if (Object.hasOwn(transforms, name)) return this.#transformed(name, inner, second);
    if (second === undefined && withSecond.has(name))
      throw new InfluxQueryError(`${name}() needs two arguments`);
    return this.#combined(name, inner, second ?? { kind: 'number', value: 0, text: '0' });
  }

  #combined(operator: string, left: Expression, right: Expression): Stream {
    const operation = operationOf(operator);
    if (operation === undefined) throw new InfluxQueryError(`invalid operator ${operator}`);
    if (right.kind === 'number') {
      const stream = this.streamOf(left);
      return { ...stream, values: stream.values.map((value) => operation(value, right.value)) };
    }
    if (left.kind === 'number') {
      const stream = this.streamOf(right);
      return { ...stream, values: stream.values.map((value) => operation(left.value, value)) };
    }
    const [a, b] = [this.streamOf(left), this.streamOf(right)];
    if (a.times === b.times)
      return { times: a.times, values: a.values.map((value, i) => operation(value, b.values[i]!)) };
    const { times, columns } = joined([a, b]);
    return { times, values: times.map((_, i) => operation(columns[0]![i]!, columns[1]![i]!)) };
  }

  #transformed(name: string, inner: Expression, second: Expression | undefined): Stream {
    const { apply, argument: wanted } = transforms[name]!;
    const stream = this.streamOf(inner);
    const { window } = this.#shape;
    const SECOND = 1e9;
    let argument = 0;
    if (wanted === 'size') argument = numberArgument(name, second);
    else if (wanted === 'unit')
      argument =
        second?.kind === 'duration'
          ? Number(second.nanoseconds)
          : name === 'elapsed'
            ? 1
            : window === undefined || inner.kind !== 'call'
              ? SECOND
              : Number(window.every);
    const known = Array.from(stream.times.keys()).filter(
      (i) =>
        numberOf(stream.values[i]!) !== null || (name === 'elapsed' && stream.values[i] !== null),
    );
    const times = known.map((i) => stream.times[i]!);
    const values = apply(
      { times, values: known.map((i) => numberOf(stream.values[i]!) ?? 0) },
      argument,
    );
    const given = Array.from(values.keys()).filter((i) => values[i] !== null);
    return { times: given.map((i) => times[i]!), values: given.map((i) => values[i]!) };
  }

  #integral(inner: Expression, unit: Expression | undefined): Stream {
    const { times, values } = this.streamOf(inner);
    const { window } = this.#shape;
    const known = Array.from(times.keys()).filter((i) => numberOf(values[i]!) !== null);
    const steps = {
      times: known.map((i) => times[i]!),
      values: known.map((i) => numberOf(values[i]!)!),
    };
    const nanoseconds = unit?.kind === 'duration' ? Number(unit.nanoseconds) : 1e9;
    if (window === undefined) return integralOf(steps, nanoseconds, undefined);
    const startOf = (time: bigint): bigint => windowStart(time, window);
    return this.#filled(
      integralOf(steps, nanoseconds, { startOf, every: window.every }),
      'integral',
    );
  }

  /** A reducer over each window that has values, or over all. */
  #reduced(call: Call): Stream {
    const answer = this.#group.answers?.get(callKey(call));
    if (answer !== undefined) return answer;
    const { name, args } = call;
    const reducer = reducers[name]!;
    const input = this.streamOf(args[0]!);
    const takes = (value: Value): boolean =>
      reducer.takesAll === true ? value !== null : numberOf(value) !== null;
    const places = Array.from(input.times.keys()).filter((i) => takes(input.values[i]!));
    const argument = reducer.hasArgument === true ? numberArgument(name, args.at(-1)) : 0;
    const output = { times: [] as bigint[], values: [] as Value[], points: [] as number[] };
    for (const { start, members } of this.#windows(input.times, places)) {
      const among =
        name === 'top' || name === 'bottom' ? this.#bestOfTags(call, input, members) : members;
      const given = {
        times: among.map((i) => input.times[i]!),
        values: among.map((i) => input.values[i]!),
      };
      for (const { value, at } of reducer.reduce(given, argument)) {
        const point = at < 0 ? -1 : among[at]!;
        const isOwn = reducer.chooses === 'many' || (start === undefined && this.#hasOneChoice);
        const time = isOwn && point >= 0 ? input.times[point]! : (start ?? this.#shape.from ?? 0n);
        output.times.push(time);
        output.values.push(value);
        output.points.push(point);
      }
    }
    return reducer.chooses === undefined ? { times: output.times, values: output.values } : output;
  }

  /** Of `top(field, tag, n)` the best point of each value of the tags. */
  #bestOfTags(
    { name, args }: Call,
    { values }: Stream,
    members: readonly number[],
  ): readonly number[] {
    const tags = args.slice(1, -1).map((tag) => this.streamOf(tag).values);
    if (tags.length === 0) return members;
    const best = new Map<string, number>();
    for (const i of members) {
      const key = JSON.stringify(tags.map((column) => column[i]));
      const before = best.get(key);
      const difference = before === undefined ? 0 : Number(values[i]) - Number(values[before]);
      if (before === undefined || (name === 'top' ? difference > 0 : difference < 0))
        best.set(key, i);
    }
    return [...best.values()].sort((a, b) => a - b);
  }

  *#windows(
    times: readonly bigint[],
    places: readonly number[],
  ): Generator<{ readonly start: bigint | undefined; readonly members: readonly number[] }> {
    const { window } = this.#shape;
    if (window === undefined) {
      if (places.length > 0) yield { start: undefined, members: places };
      return;
    }
    for (let from = 0; from < places.length;) {
      const start = windowStart(times[places[from]!]!, window);
      let to = from + 1;
      while (to < places.length && times[places[to]!]! < start + window.every) to++;
      yield { start, members: places.slice(from, to) };
      from = to;
    }
  }

  /** Windows without a value get one, as `fill` says; a count is 0 there. */
  #filled(stream: Stream, name: string): Stream {
    const { window, from, to, fill, maxWindows } = this.#shape;
    const isMany = name === 'distinct' || reducers[name]?.chooses === 'many';
    if (window === undefined || fill === 'none' || isMany || stream.times.length === 0)
      return stream;
    const start = windowStart(from ?? stream.times[0]!, window);
    const end = windowStart(to ?? stream.times.at(-1)!, window);
    const length = Number((end - start) / window.every) + 1;
    if (length > maxWindows)
      throw new InfluxQueryError(
        `more than ${maxWindows} windows: narrow the time range, or use fill(none)`,
      );
    const times = Array.from({ length }, (_, i) => start + BigInt(i) * window.every);
    const values: Value[] = times.map(() => null);
    const points = times.map(() => -1);
    for (const [i, time] of stream.times.entries()) {
      const at = Number((time - start) / window.every);
      values[at] = stream.values[i]!;
      points[at] = stream.points?.[i] ?? -1;
    }
    fillNulls(values, fill === 'null' && name === 'count' ? 0 : fill);
    return stream.points === undefined ? { times, values } : { times, values, points };
  }
}

/** Whether all functions of the columns are one and the same that chooses points. */
export function hasOneChoice(columns: readonly Column[]): boolean {
  const calls = columns.flatMap(({ expression }) => reducersIn(expression));
  const [first] = calls;
  const isSame = new Set(calls.map(callKey)).size === 1;
  return (
    first !== undefined &&
    isSame &&
    (reducers[first.name] as Reducer | undefined)?.chooses !== undefined
  );
}

function numberArgument(name: string, argument: Expression | undefined): number {
  if (argument?.kind !== 'number') throw new InfluxQueryError(`${name}() needs a number`);
  return argument.value;
}
