/** A fragment as text, for `explain`. */
import { ticksOfStored } from '@tdnode/common';
import {
  NO_INPUT,
  TIME_INPUT,
  type AggregateFragment,
  type Condition,
  type Fragment,
  type FunctionCall,
  type Program,
  type RowOutput,
  type Test,
  type TimeRange,
  type Window,
} from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanTable } from '../types/metadata.ts';
import type { SortColumn } from './nodes.ts';
import { programText } from './program-text.ts';

type NameOf = (source: { readonly kind: 'column' | 'tag'; readonly colId: number }) => string;

/** Describes one fragment. */
export class FragmentText {
  readonly #fragment: Fragment;
  readonly #nameOf: NameOf;
  readonly #table: string;

  /** A fragment that reads a stored table. */
  static ofTable(fragment: Fragment, { name, schema }: PlanTable): FragmentText {
    const nameOf: NameOf = ({ kind, colId }) =>
      (kind === 'tag' ? schema.tags : schema.columns).find((one) => one.colId === colId)?.name ??
      '?';
    return new FragmentText(fragment, nameOf, name);
  }

  /** A fragment that reads the columns of another operator. */
  static ofColumns(fragment: Fragment, nameAt: (at: number) => string): FragmentText {
    return new FragmentText(fragment, ({ colId }) => nameAt(colId), '');
  }

  private constructor(fragment: Fragment, nameOf: NameOf, table: string) {
    this.#fragment = fragment;
    this.#nameOf = nameOf;
    this.#table = table;
  }

  /** Describes what the fragment computes, and from which rows. */
  toString(): string {
    const fragment = this.#fragment;
    const parts = [`${this.work()} from ${this.#table}`];
    if (fragment.kind === 'aggregate')
      parts.push(...(fragment.rollups ?? []).map(({ name }) => `rollup ${name}`));
    if ('scan' in fragment) parts.push(timesText(fragment.scan));
    if (fragment.filter !== undefined) parts.push(`filter ${this.#condition(fragment.filter)}`);
    if ('order' in fragment && (fragment.order !== 'none' || fragment.descending))
      parts.push(
        `by ${fragment.order === 'name' ? 'name' : 'time'}${fragment.descending ? ' descending' : ''}`,
      );
    if ('limit' in fragment && fragment.limit !== undefined) parts.push(`limit ${fragment.limit}`);
    if ('tableLimit' in fragment && fragment.tableLimit !== undefined)
      parts.push(`${fragment.tableLimit} per table`);
    if (fragment.kind === 'rows' && fragment.near !== undefined)
      parts.push(
        `near ${fragment.near.groups.reduce((sum, { from }) => sum + from.length, 0)} times`,
      );
    if (fragment.kind === 'rows' && fragment.top !== undefined) {
      const { top, outputs } = fragment;
      const keys = top.keys.map((key) => this.#output(outputs[key.column]!) + directionText(key));
      parts.push(`the first ${top.count} by ${keys.join(', ')}`);
    }
    return parts.filter((part) => part !== '').join(', ');
  }

  /** Describes what the fragment computes. */
  work(): string {
    const fragment = this.#fragment;
    switch (fragment.kind) {
      case 'rows':
      case 'tags':
        return `${fragment.kind} (${fragment.outputs.map((output) => this.#output(output)).join(', ')})`;
      case 'series':
        return `${fragment.functions.map((call) => this.#call(call)).join(', ')} per table`;
      case 'count-tables':
        return 'number of tables';
      case 'aggregate':
        return this.#aggregate(fragment);
    }
  }

  #aggregate({ functions, groupBy, window, windowLimit, lookBack }: AggregateFragment): string {
    let text = functions.map((call) => this.#call(call)).join(', ');
    if (groupBy.length > 0) text += ` by ${groupBy.map((key) => this.#output(key)).join(', ')}`;
    if (window !== undefined) text += ` in ${this.#window(window)}`;
    if (windowLimit !== undefined)
      text += ` (the ${windowLimit.descending ? 'last' : 'first'} ${windowLimit.count})`;
    return lookBack === undefined ? text : `${text}, with the value before the range,`;
  }

  #window(window: Window): string {
    switch (window.kind) {
      case 'fixed':
        return `windows of ${window.width} every ${window.step}`;
      case 'days':
        return `windows of ${window.width} every ${window.step} by the clock of ${window.zone}`;
      case 'calendar':
        return window.step === undefined
          ? `windows of ${window.months} months`
          : `windows of ${window.months} months every ${window.step}`;
      case 'session':
        return `sessions with gaps up to ${window.gap}`;
      case 'state':
        return `states of ${this.#column(window.index)}`;
      case 'event':
        return `events from ${this.#column(window.opens)} to ${this.#column(window.closes)}`;
      case 'count':
        return `windows of ${window.rows} rows every ${window.step}`;
    }
  }

  #call({ name, input }: FunctionCall): string {
    return `${name}(${input === NO_INPUT ? '*' : input === TIME_INPUT ? 'time' : this.#column(input)})`;
  }

  #column(index: number): string {
    const { colId, program } = (this.#fragment as AggregateFragment).scan.columns[index]!;
    return program === undefined ? this.#nameOf({ kind: 'column', colId }) : this.#program(program);
  }

  #program(program: Program): string {
    return programText(program, this.#nameOf);
  }

  #output(output: RowOutput): string {
    if (output.kind === 'column') return this.#column(output.index);
    if (output.kind === 'tag') return this.#nameOf(output);
    return output.kind === 'computed' ? this.#program(output.program) : output.kind;
  }

  #condition(condition: Condition): string {
    switch (condition.kind) {
      case 'constant':
        return String(condition.value);
      case 'table':
        return this.#program(condition.program);
      case 'test': {
        const { operand, test } = condition;
        if (operand.source === 'tbname') return `tbname ${testText(test)}`;
        const name =
          operand.source === 'tag'
            ? this.#nameOf({ kind: 'tag', colId: operand.colId })
            : this.#column(operand.index);
        return `${name} ${testText(test)}`;
      }
      default:
        return `(${condition.parts.map((part) => this.#condition(part)).join(` ${condition.kind} `)})`;
    }
  }
}

/** What follows the name of a sort key. */
export function directionText({ descending, nullsHigh }: SortColumn): string {
  if (nullsHigh === true) return descending ? ' desc nulls first' : ' nulls last';
  return descending ? ' desc' : '';
}

function timesText({ from, to }: TimeRange): string {
  if (from <= MIN_TIME && to >= MAX_TIME) return '';
  return `time ${from <= MIN_TIME ? '' : ticksOfStored(from)}..${to >= MAX_TIME ? '' : ticksOfStored(to)}`;
}

function testText(test: Test): string {
  const not = 'negated' in test && test.negated ? 'not ' : '';
  const text = (bytes: Uint8Array): string => `'${new TextDecoder().decode(bytes)}'`;
  switch (test.kind) {
    case 'range':
      return `${not}in [${test.low}, ${test.high}]`;
    case 'text':
      return `${not === '' ? '=' : '<>'} ${text(test.bytes)}`;
    case 'like':
      return `like ${text(test.pattern)}${test.isExact === true ? ' with case' : ''}`;
    case 'null':
      return `is ${not}null`;
    case 'names':
      return `in (${test.names.join(', ')})`;
  }
}
