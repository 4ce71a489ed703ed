/** Tells from a relation's names and oids whether a condition on the catalog may hold for it. Pure. */
import { matchesLike } from '@tdnode/common';
import type { Binary, Expression, SelectStatement } from '@tdnode/sql';
import type { Relation } from './relations.ts';

/** False only if the condition cannot be true. */
export type RelationTest = (relation: RelationFacts) => boolean;

/** What a test reads. */
export type RelationFacts = Omit<Relation, 'owner' | 'columns'>;

/** The values that an expression may have. */
type Values = (relation: RelationFacts) => readonly (string | number)[];

const FACT_VALUES = {
  kind: ({ definition }) => [definition === undefined ? 'r' : 'v'],
  name: ({ name }) => [name],
  oid: ({ oid }) => [oid],
  schema: ({ db }) => [db],
  schemaOid: ({ schemaOid }) => [schemaOid],
  spelling: ({ oid, db, name }) => [oid, name, `${db}.${name}`],
} satisfies Record<string, Values>;

/** What a column says about the relation. */
export type Fact = keyof typeof FACT_VALUES;

/** What is known about the row that a condition tests. */
export interface KnownRow {
  readonly factOf: (column: Expression) => Fact | undefined;
  readonly isReturnedBy: (select: SelectStatement, fact: Fact) => RelationTest;
}

const UNKNOWN: RelationTest = () => true;
/** The casts of a name or an oid that keep its value. */
const PLAIN_CASTS = /^(?:bigint|int[48]?|name|nchar|oid|text|varchar)$/;

/** The test for a condition. */
export function testOf(condition: Expression, row: KnownRow): RelationTest {
  switch (condition.kind) {
    case 'binary':
      return testOfBinary(condition, row);
    case 'in':
      return anyOf(condition.items.map((item) => equality(condition.operand, item, row)));
    case 'inSubquery': {
      const fact = condition.op === '=' ? row.factOf(condition.operand) : undefined;
      return fact === undefined ? UNKNOWN : row.isReturnedBy(condition.select, fact);
    }
    case 'case': {
      const { branches, otherwise } = condition;
      const results = [...branches.map(({ result }) => result), ...(otherwise ? [otherwise] : [])];
      return anyOf(results.map((result) => testOf(result, row)));
    }
    default:
      return UNKNOWN;
  }
}

function testOfBinary(condition: Binary, row: KnownRow): RelationTest {
  const { op, left, right } = condition;
  if (op === '=') return equality(left, right, row);
  if (op === 'like') return likeness(condition, row);
  if (op !== 'and' && op !== 'or') return UNKNOWN;
  const tests = [testOf(left, row), testOf(right, row)];
  return op === 'or' ? anyOf(tests) : (relation) => tests.every((test) => test(relation));
}

function anyOf(tests: readonly RelationTest[]): RelationTest {
  return (relation) => tests.some((test) => test(relation));
}

function equality(a: Expression, b: Expression, row: KnownRow): RelationTest {
  if (b.kind === 'null') return () => false;
  const quoted = quotedName(a);
  const [own, other] = row.factOf(b) === undefined ? [quoted ?? a, uncast(b)] : [b, uncast(a)];
  const fact = row.factOf(own);
  if (fact === undefined) return UNKNOWN;
  if (other.kind === 'subquery') return row.isReturnedBy(other.select, fact);
  if (other.kind !== 'string' && other.kind !== 'number') return UNKNOWN;
  const text = other.kind === 'string' ? other.value : other.text;
  if (quoted !== undefined && text.startsWith('"')) return UNKNOWN;
  const number = Number(text);
  const isEqual = (value: string | number): boolean =>
    value === text || (!Number.isNaN(number) && Number(value) === number);
  return (relation) => FACT_VALUES[fact](relation).some(isEqual);
}

/** The argument of `quote_ident`, which with the results of 0.3.0 is `case when … then name else '"' || … end`. */
function quotedName(expression: Expression): Expression | undefined {
  if (expression.kind === 'call' && expression.name === 'quote_ident') return expression.args[0];
  if (expression.kind !== 'case' || expression.branches.length !== 1) return undefined;
  let first = expression.otherwise;
  while (first?.kind === 'binary' && first.op === '||') first = first.left;
  return first?.kind === 'string' && first.value === '"'
    ? expression.branches[0]!.result
    : undefined;
}

function likeness({ left, right, escape = '\\' }: Binary, row: KnownRow): RelationTest {
  const fact = row.factOf(left);
  const written = uncast(right);
  if (fact === undefined || written.kind !== 'string' || escape !== '\\') return UNKNOWN;
  // Without its escapes, the pattern matches more.
  const pattern = Buffer.from(written.value.replaceAll(escape, ''));
  const matches = (value: string | number): boolean => {
    const bytes = Buffer.from(String(value));
    const text = { bytes, from: 0, to: bytes.length };
    return bytes.includes(escape) || matchesLike(pattern, text, true);
  };
  return (relation) => FACT_VALUES[fact](relation).some(matches);
}

function uncast(expression: Expression): Expression {
  const isPlain =
    expression.kind === 'cast' &&
    expression.length === undefined &&
    PLAIN_CASTS.test(expression.type);
  return isPlain ? uncast(expression.operand) : expression;
}
