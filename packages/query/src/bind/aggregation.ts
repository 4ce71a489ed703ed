/**
 * The aggregate of one select. Expressions after it are first bound over the input rows, with a
 * field for each aggregate call, and then lifted: group keys become the key fields, and any other
 * input column needs a reason to have one value per result row.
 */
import { invalidOperation } from '@tdnode/common';
import { fieldsIn, newField } from '../logical/expr.ts';
import type { Expr, Exprs, Field, Named } from '../logical/expr.ts';
import { aggregated } from '../logical/nodes.ts';
import type {
  AggregateCall,
  AggregateNode,
  LogicalNode,
  TimeWindow,
  WindowShape,
} from '../logical/nodes.ts';
import { findFunction } from '../functions/table.ts';
import { TIMESTAMP } from '../scalar/value-types.ts';
import { rowAtMode } from './cols.ts';
import type { BoundCall } from './context.ts';
import { bareInvalid, MIXED_UP } from './refuse.ts';

/** The keys and window of an aggregate, known before any call is bound. */
export interface Grouping {
  readonly keys: readonly Expr[];
  readonly shape: WindowShape | undefined;
  /** The fields of the input node. */
  readonly inputs: ReadonlySet<Field>;
  /**
   * Input fields that are functionally dependent on the keys: the tags, if one key is the table
   * name.
   */
  readonly determined: ReadonlySet<Expr>;
}

/** Collects the calls and columns that a select uses, and builds its aggregate node. */
export class Aggregation {
  readonly window: TimeWindow | undefined;
  /** Restates an expression over the input in terms of the aggregate's fields. */
  readonly lift: (expr: Expr) => Expr;
  /** The keys written in the select. In the node, the fields that they determine follow them. */
  readonly keyFields: readonly Field[];
  readonly #grouping: Grouping;
  readonly #exprs: Exprs;
  readonly #keys = new Map<Expr, Field>();
  readonly #calls = new Map<string, AggregateCall>();
  /** Input columns that are neither keys nor in a call. */
  readonly #loose = new Map<Expr, Field>();

  constructor(grouping: Grouping, exprs: Exprs) {
    const { keys, shape } = grouping;
    this.#grouping = grouping;
    this.#exprs = exprs;
    this.window = shape && {
      shape,
      start: newField('_wstart', TIMESTAMP),
      end: newField('_wend', TIMESTAMP),
    };
    for (const key of keys) fieldFor(this.#keys, key);
    this.keyFields = [...this.#keys.values()];
    this.lift = exprs.mapper((part) => this.#lifted(part));
  }

  isKey(expr: Expr): boolean {
    return this.#grouping.keys.includes(expr);
  }

  /** The field of a call's result. */
  call({ definition: { name }, input, parameters, result }: BoundCall): Field {
    const key = `${name} ${input?.id} ${parameters.join()}`;
    let call = this.#calls.get(key);
    if (call === undefined) {
      const text = `${name}(${input === undefined ? '*' : nameOf(input)})`;
      call = { field: newField(text, result), name, input, parameters, carries: false };
      this.#calls.set(key, call);
    }
    return call.field;
  }

  /**
   * Builds the node, after all expressions are lifted. Throws TaosError if the calls and columns
   * are incompatible.
   */
  build(
    input: LogicalNode,
    time: Expr | undefined,
    isOfTable: (expr: Expr) => boolean,
  ): AggregateNode {
    const { shape } = this.#grouping;
    const calls = [...this.#calls.values()];
    checkFamilies(calls);
    const selectors = calls.filter(({ name }) => findFunction(name)!.isSelector);
    const modes = calls.filter(({ name }) => name === 'mode');
    const companions: Named[] = [];
    for (const [expr, field] of this.#loose) {
      const sameRow = (name: string): AggregateCall => ({
        field,
        name,
        input: expr,
        parameters: [],
        carries: false,
      });
      if (shape?.kind === 'state' && expr === shape.state && !calls.some(hasEntries))
        calls.push(sameRow('first'));
      // A vnode caches each table's newest row, so its columns need no scan.
      else if (
        selectors.length > 0 &&
        selectors.every(({ name }) => name === 'last_row') &&
        !isOfTable(expr) &&
        expr !== time
      )
        calls.push(sameRow('last_row'));
      else if (selectors.length === 0 && modes.length === 1)
        calls.push(this.#atMode(modes[0]!.input!, { field, expr }));
      else {
        checkSelectors(selectors, field.name);
        companions.push({ field, expr });
      }
    }
    const keys = Array.from(this.#keys, ([expr, field]) => ({ field, expr }));
    return { ...aggregated(input, keys, calls), window: this.window, companions, time };
  }

  /** The call that computes a column which is selected beside `mode(counted)`. */
  #atMode(counted: Expr, { field, expr }: Named): AggregateCall {
    const input = rowAtMode(this.#exprs, counted, expr);
    return { field, name: 'value at mode', input, parameters: [expr.type], carries: false };
  }

  #lifted(part: Expr): Expr | undefined {
    const { shape, inputs, determined } = this.#grouping;
    if (part.kind === 'constant') return part;
    const key = this.#keys.get(part);
    if (key !== undefined) return key;
    if (determined.has(part)) return fieldFor(this.#keys, part);
    const isState = shape?.kind === 'state' && part === shape.state;
    return isState || (part.kind === 'field' && inputs.has(part))
      ? fieldFor(this.#loose, part)
      : undefined;
  }
}

function fieldFor(fields: Map<Expr, Field>, expr: Expr): Field {
  return fields.getOrInsertComputed(expr, () => newField(nameOf(expr), expr));
}

function nameOf(expr: Expr): string {
  if (expr.kind !== 'call') return expr.kind === 'field' ? expr.name : 'constant';
  return `f(${fieldsIn([expr])
    .slice(0, 3)
    .map(({ name }) => name)
    .join(', ')})`;
}

/** The SQL name of a call's function: `top` for the internal form `top or null`. */
function writtenName({ name }: AggregateCall): string {
  return name.replace(/ or null$/u, '');
}

function hasEntries({ name }: AggregateCall): boolean {
  return findFunction(name)!.family === 'entries';
}

/**
 * A function that returns several rows per group must be the only call, and `interp` combines only
 * with `interp`.
 */
function checkFamilies(calls: readonly AggregateCall[]): void {
  const own = calls.find((call) => hasEntries(call) || call.name === 'interp');
  const other = calls.find(
    (call) => call !== own && (call.name !== 'interp' || own?.name !== 'interp'),
  );
  if (own !== undefined && other !== undefined)
    throw invalidOperation(
      MIXED_UP,
      `${writtenName(own)} and ${writtenName(other)} need separate queries`,
    );
}

/**
 * A column beside aggregates must come from one row: that of a single selector, or of `last_row`,
 * which all take the same.
 */
function checkSelectors(selectors: readonly AggregateCall[], name: string): void {
  if (selectors.length === 0)
    throw bareInvalid(
      `${name} is neither aggregated nor grouped: group by ${name}, or use an aggregate such as last(${name})`,
    );
  if (selectors.length > 1 && selectors.some((call) => call.name !== 'last_row'))
    throw invalidOperation(
      'only one selectivity function allowed in presence of tags function',
      `${selectors.map((call) => call.name).join(' and ')} select different rows, and ${name} must come from one row: add it to group by, or use only one of max, min, first, last`,
    );
}
