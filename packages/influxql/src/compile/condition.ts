/**
 * Compiles InfluxQL conditions to SQL. Pure.
 *
 * A tag that a series lacks is NULL in SQL and the empty string in InfluxQL, and so is a name that
 * does not exist, unless it is compared with another name. A comparison of values of different types,
 * or with a field that a point lacks, is false.
 */
import type { RequestPatterns } from '@tdnode/query';
import type { Operand } from '../functions.ts';
import { InfluxQueryError } from '../query-error.ts';
import type { Binary, Expression, Reference } from '../syntax.ts';
import { rangeOfComparison, type Clock, type TimeRange } from '../time-range.ts';
import { isNull, isNumeric, quoted, tagText, valueOf, type Value } from './values.ts';

/** What the names and times of a condition mean. */
export interface ConditionScope {
  /** The value of `_name`. */
  readonly measurement: string;
  readonly clock: Clock;
  readonly patterns: RequestPatterns;
  readonly resolve: (reference: Reference) => Value;
  readonly within: (range: TimeRange) => readonly string[];
}

/** The condition that no row meets. */
export const NEVER = 'false';
const ALWAYS = 'true';

/** The condition that one of these holds. */
export function anyOf(conditions: readonly string[]): string {
  return junction('or', conditions, NEVER, ALWAYS);
}

/** The condition that all of these hold. */
export function allOf(conditions: readonly string[]): string {
  return junction('and', conditions, ALWAYS, NEVER);
}

function junction(word: string, all: readonly string[], neutral: string, decisive: string): string {
  const terms = [...new Set(all)].filter((one) => one !== neutral);
  if (terms.includes(decisive)) return decisive;
  return terms.length > 1 ? `(${terms.join(` ${word} `)})` : (terms[0] ?? neutral);
}

/** The condition that a row has one of these values. */
export function hasAny(values: readonly Value[]): string {
  return anyOf(values.map((one) => (isNull(one) ? NEVER : `${one.sql} is not null`)));
}

/** ` where …`, or nothing if the conditions always hold. */
export function whereClause(conditions: readonly string[]): string {
  const all = allOf(conditions);
  return all === ALWAYS ? '' : ` where ${all}`;
}

/** Compiles a condition; throws InfluxQueryError, and TaosError for an invalid regular expression. */
export function conditionSql(condition: Expression | undefined, scope: ConditionScope): string {
  if (condition === undefined) return ALWAYS;
  if (condition.kind === 'boolean') return String(condition.value);
  if (condition.kind !== 'binary')
    throw new InfluxQueryError('invalid condition: expected a comparison');
  const { operator } = condition;
  if (operator === 'and' || operator === 'or') {
    const terms = termsOf(condition, operator).map((term) => conditionSql(term, scope));
    return operator === 'and' ? allOf(terms) : anyOf(terms);
  }
  const range = rangeOfComparison(condition, scope.clock);
  return range === undefined ? comparison(condition, scope) : allOf(scope.within(range));
}

function termsOf(condition: Expression, operator: string): Expression[] {
  const terms: Expression[] = [];
  let rest = condition;
  for (; rest.kind === 'binary' && rest.operator === operator; rest = rest.left)
    terms.push(rest.right);
  return [rest, ...terms.reverse()];
}

/** In a condition it means the measurement, unless that has a tag or field of this name. */
export const MEASUREMENT_KEY = '_name';

/** Prometheus' label for the name of a metric. Only series with a shortened measurement store it. */
export const METRIC_KEY = '__name__';

const EMPTY: Value = { sql: "''", kind: 'string', constant: '' };

function comparison({ operator: written, left, right }: Binary, scope: ConditionScope): string {
  const operand = (part: Operand): Value => {
    if (part.kind === 'reference') return scope.resolve(part);
    throw new InfluxQueryError(`invalid function call in condition: ${part.name}()`);
  };
  const side = (part: Expression): Value => {
    const value = valueOf(part, operand);
    if (part.kind !== 'reference') return value;
    const { measurement } = scope;
    if (part.name === METRIC_KEY && value.isTag === true)
      return { sql: `coalesce(${tagText(value)}, ${quoted(measurement)})`, kind: 'string' };
    if (!isNull(value)) return value;
    if (part.name !== MEASUREMENT_KEY && part.name !== METRIC_KEY) return EMPTY;
    return { sql: quoted(measurement), kind: 'string', constant: measurement };
  };
  if (written === '=~' || written === '!~') {
    const [subject, pattern] = left.kind === 'pattern' ? [right, left] : [left, right];
    if (pattern.kind !== 'pattern')
      throw new InfluxQueryError(`expected a regular expression after ${written}`);
    return matchSql(side(subject), pattern.text, written === '=~', scope);
  }
  const operator = written === '!=' ? '<>' : written;
  if (!['=', '<>', '<', '<=', '>', '>='].includes(operator))
    throw new InfluxQueryError(`invalid condition: ${operator}`);
  if (left.kind === 'reference' && right.kind === 'reference')
    return namesComparison(operator, scope.resolve(left), scope.resolve(right));
  const [a, b] = [side(left), side(right)];
  if (isNull(a) || isNull(b)) return NEVER;
  const isEquality = operator === '=' || operator === '<>';
  if (isEquality && a.isTag === true && right.kind === 'string')
    return tagEquality(a, operator, right.text);
  if (isEquality && b.isTag === true && left.kind === 'string')
    return tagEquality(b, operator, left.text);
  return valuesComparison(operator, a, b);
}

/**
 * Compares two names. That is usually a value that lacks its single quotes, as in `job = "node"`.
 * As in InfluxDB, a name that a series lacks does not count as the empty string here: `=` is then
 * false, and `<>` is true only if the left side is a tag that the series has.
 */
function namesComparison(operator: string, a: Value, b: Value): string {
  if (isNull(a)) return NEVER;
  if (isNull(b)) return operator === '<>' && a.isTag === true ? hasAny([a]) : NEVER;
  if (a.isTag !== true || b.isTag !== true) return valuesComparison(operator, a, b);
  const present = operator === '<>' ? [a] : [a, b];
  return allOf([...present.map((tag) => hasAny([tag])), valuesComparison(operator, a, b)]);
}

function valuesComparison(operator: string, a: Value, b: Value): string {
  const isEquality = operator === '=' || operator === '<>';
  if ((a.native ?? b.native) !== undefined)
    return `${a.native ?? a.sql} ${operator} ${b.native ?? b.sql}`;
  if (a.kind !== b.kind && !(isNumeric(a.kind) && isNumeric(b.kind))) return NEVER;
  if (isEquality && [a, b].every(({ sql }) => sql.startsWith("'")))
    return String((a.sql === b.sql) === (operator === '='));
  const text = (one: Value): string => (one.isTag === true ? `coalesce(${one.sql}, '')` : one.sql);
  return `${text(a)} ${operator} ${text(b)}`;
}

/** Leaves the tag bare, so that vnodes can use their index. */
function tagEquality({ sql, kind }: Value, operator: string, text: string): string {
  const compared = `${sql} ${operator} ${quoted(text)}`;
  if (text === '' && kind !== 'string') return `${sql} is ${operator === '=' ? '' : 'not '}null`;
  return (operator === '=') === (text === '') ? `(${compared} or ${sql} is null)` : compared;
}

function matchSql(
  subject: Value,
  pattern: string,
  matches: boolean,
  { patterns }: ConditionScope,
): string {
  const takes = (text: string): boolean => patterns.get(pattern).test(text) === matches;
  const takesEmpty = takes('');
  if (subject.constant !== undefined) return String(takes(subject.constant));
  if (isNull(subject) || (subject.kind !== 'string' && subject.isTag !== true)) return NEVER;
  const sql = `${matches ? '' : 'not '}regexp_matches(${tagText(subject)}, ${quoted(pattern)})`;
  return takesEmpty && subject.isTag === true ? `(${sql} or ${subject.sql} is null)` : sql;
}
