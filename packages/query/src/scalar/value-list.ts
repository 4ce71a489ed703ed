/** The constants of `x in (…)` as a set, which is built once for a program. */
import { SqlType, countWork, type TagValue } from '@tdnode/common';
import type { Program, Step } from '@tdnode/contracts';
import { keyOf, type Key } from '../functions/value-key.ts';
import { jsonValueOf, type JsonValue } from './json-value.ts';

/** The work of adding a value to a set. */
const ITEM_UNITS = 20;

type Value = Exclude<TagValue, null>;

/** A key that two values share exactly if `=` holds, also for a double and a 64-bit integer. */
export function equalityKey(value: Value): Key {
  return typeof value === 'bigint' && BigInt(Number(value)) === value
    ? Number(value)
    : keyOf(value);
}

/** The step that stands for all items of a list. */
export class ValueList {
  readonly kind = 'list';
  /** The items other than NULL. */
  readonly values: Value[] = [];
  /** The result of `in` for any other value: 0, or NaN (NULL) if the list has a NULL. */
  readonly outside: number = 0;
  readonly #keys = new Set<Key | boolean>();

  constructor(items: readonly Step[], isOfJson: boolean) {
    countWork(items.length * ITEM_UNITS);
    for (const item of items) {
      if (item.kind !== 'constant' || item.value === null) {
        this.outside = NaN;
        continue;
      }
      const { type, value } = item;
      this.values.push(value);
      this.#keys.add(listKey(isOfJson ? asJson(value, type) : value));
    }
  }

  /** The result of `in`: 1, 0 or NaN. */
  test(value: JsonValue): number {
    return this.#keys.has(listKey(value)) ? 1 : this.outside;
  }
}

/** In JSON, true and false are not numbers. */
function asJson(value: Value, type: SqlType): JsonValue {
  if (type === SqlType.JSON) return jsonValueOf(value as Uint8Array);
  return type === SqlType.BOOL ? value !== 0 : value;
}

/** Marks the key of a JSON object. That of a string has only characters below it. */
const OBJECT_MARK = '\u0100';

function listKey(value: JsonValue): Key | boolean {
  if (typeof value === 'number' || typeof value === 'boolean') return value;
  return typeof value === 'string' ? OBJECT_MARK + value : equalityKey(value);
}

/** A step as it runs. */
export type RunStep = Step | ValueList;

const known = new WeakMap<Program, readonly RunStep[]>();

/** The steps of a program, in which each `in` has two arguments: its operand and a `ValueList`. */
export function stepsToRun(program: Program): readonly RunStep[] {
  let steps = known.get(program);
  if (steps !== undefined) return steps;
  if (!program.steps.some(isIn)) return program.steps;
  known.set(program, (steps = withLists(program.steps)));
  return steps;
}

function isIn(step: Step): boolean {
  return step.kind === 'call' && (step.name === 'in' || step.name === 'json in');
}

function withLists(written: readonly Step[]): RunStep[] {
  const steps: RunStep[] = [];
  const positions = new Map<number, number>();
  // A leaf is added when a call first needs it, so the items of lists are left out.
  const moved = (at: number): number => {
    if (!positions.has(at)) positions.set(at, steps.push(written[at]!) - 1);
    return positions.get(at)!;
  };
  written.forEach((step, at) => {
    if (step.kind !== 'call') return;
    const args = (isIn(step) ? step.args.slice(0, 1) : step.args).map(moved);
    if (isIn(step)) {
      const items = step.args.slice(1).map((item) => written[item]!);
      args.push(steps.push(new ValueList(items, step.name === 'json in')) - 1);
    }
    positions.set(at, steps.push({ ...step, args }) - 1);
  });
  return steps;
}
