/** `update t set … where …`, of columns or of tags. */
import {
  ErrorCode,
  POSTGRES_DIALECT,
  SqlType,
  invalidOperation,
  isTextType,
  outsideGrants,
  sqlTypes,
  vectorValue,
  type Batch,
  type Column,
  type TagValue,
} from '@tdnode/common';
import { NO_TAG_HASH } from '@tdnode/contracts';
import {
  asLiterals,
  build,
  conjunctsOf,
  printExpression,
  someExpression,
  type Expression,
  type Update,
} from '@tdnode/sql';
import { planOnly } from '../select/select.ts';
import type { TableTags } from '../tables/table-access.ts';
import { convertTag } from '../write/rows/conversion.ts';
import { failureOf } from '../write/write-errors.ts';
import { isTagName, namesIn, numberAsString } from './conditions.ts';
import { correctRows } from './correct-rows.ts';
import { selectFrom, type Correction } from './correction.ts';
import { MatchColumn, applyToMatches, matchedTable } from './matches.ts';

type NewValues = ReadonlyMap<Column, Expression>;

/** By the family of the column's type. Its width is checked when the value is stored. */
const ASSIGNMENT_CASTS: ReadonlyMap<string, string> = new Map(
  Object.entries({ signed: 'bigint', unsigned: 'bigint unsigned', string: 'nchar' }),
);

/** Returns the number of updated rows or, for tags, tables. Throws TaosError. */
export async function executeUpdate(statement: Update, correction: Correction): Promise<number> {
  const { columns, tags } = correction.table.schema;
  const values = bindAssignments(statement, correction);
  const tag = tags.find((one) => values.has(one));
  const column = columns.find((one) => values.has(one));
  if (tag !== undefined && column !== undefined)
    throw refused(
      `${tag.name} is a tag and ${column.name} is a column; set them in two statements`,
    );
  await requireValuesOfOneRow(values, correction);
  if (tag !== undefined) return updateTags(values, correction);
  return correctRows(correction, columns.slice(1), values);
}

function bindAssignments({ assignments }: Update, { table, session }: Correction): NewValues {
  const { columns, tags } = table.schema;
  const byName = new Map([...columns, ...tags].map((one) => [one.name, one]));
  const values = new Map<Column, Expression>();
  for (const { name, expression } of assignments) {
    const target = byName.get(name);
    if (name === 'tbname') throw refused('tbname cannot be set; use alter table … rename to');
    if (target === undefined)
      throw invalidOperation('invalid column name', `${table.name} has no column or tag "${name}"`);
    if (target === columns[0])
      throw refused(
        `${name} identifies a row; copy rows with insert … select, then delete the old ones`,
      );
    if (values.has(target))
      throw invalidOperation('duplicated column name', `"${name}" is set twice`);
    const value = checkedValue(target, expression);
    values.set(
      target,
      session.dialect === POSTGRES_DIALECT ? withAssignmentCast(target, value) : value,
    );
  }
  return values;
}

/** PostgreSQL assigns by its casts, which round fractions and print times in their own way. */
function withAssignmentCast({ type }: Column, operand: Expression): Expression {
  const name = ASSIGNMENT_CASTS.get(sqlTypes[type].family);
  if (name === undefined || operand.kind === 'string' || operand.kind === 'null') return operand;
  return {
    kind: 'cast',
    operand,
    type: name,
    length: undefined,
    start: operand.start,
    end: operand.end,
  };
}

/**
 * Refuses likely mistakes that are valid expressions, such as `set a = 1 and b = 2`, or a date
 * without quotes. A number that is assigned to a string keeps its digits as written.
 */
function checkedValue({ name, type }: Column, value: Expression): Expression {
  const text = printExpression(asLiterals(value));
  if (conjunctsOf(value).slice(1).some(looksLikeAssignment))
    throw refused(
      `${name} would get the truth of "${text}"; separate assignments by commas, or use case`,
    );
  const hasOnlyNumbers = !someExpression(
    value,
    ({ kind }) => !['number', 'unary', 'binary'].includes(kind),
  );
  if (!hasOnlyNumbers) return value;
  const isArithmetic = someExpression(value, ({ kind }) => kind === 'binary');
  if (isArithmetic && type === SqlType.TIMESTAMP)
    throw refused(`${name} = ${text} is arithmetic; write a date in quotes`);
  if (isArithmetic || !isTextType(type)) return value;
  return numberAsString(value);
}

function looksLikeAssignment(part: Expression): boolean {
  return part.kind === 'binary' && part.op === '=' && part.left.kind === 'column';
}

/**
 * Refuses new values such as `max(v)`, `diff(v)` or `*`. The select list that computes the values
 * would accept them, and return other rows or columns. A condition does not accept them, so each
 * value with a call or `*` is also planned as a condition.
 */
async function requireValuesOfOneRow(values: NewValues, correction: Correction): Promise<void> {
  const { session, environment, account } = correction;
  for (const [{ name }, operand] of values) {
    if (!someExpression(operand, ({ kind }) => kind === 'call' || kind === 'star')) continue;
    const select = selectFrom({ ...correction, where: build.isNull(operand) }, [build.COUNT_ALL]);
    const error = await failureOf(planOnly(select, session, environment, account));
    if (error === undefined) continue;
    if (error.code !== ErrorCode.TSC_INVALID_OPERATION) throw error;
    throw refused(
      `${name} = ${printExpression(asLiterals(operand))} cannot be computed from one row: ${error.detail ?? error.message}`,
    );
  }
}

function updateTags(values: NewValues, correction: Correction): Promise<number> {
  const { table, where, query } = correction;
  const other = [where, ...values.values()]
    .flatMap(namesIn)
    .find((name) => !isTagName(name, table));
  if (other !== undefined)
    throw refused(
      `a tag belongs to a whole table, so it cannot depend on ${other}, which is no tag`,
    );
  const assigned = [...values.keys()];
  const items = [build.TBNAME, ...build.columns(assigned), ...values.values()];
  const select = selectFrom(correction, items, { tagsOnly: true });
  return applyToMatches(
    correction,
    { select, assigned, check: (matches) => requireStillWritable(correction, assigned, matches) },
    {
      done: 'tables were updated',
      begin: async () => query.outliveClient(),
      async apply(batches, onChanged) {
        for await (const matches of batches)
          await setTags(correction, assigned, matches, onChanged);
      },
    },
  );
}

/** The tags to set in one table, with their values `before` and `after`, in the order of the assignments. */
interface TagEdit extends TableTags {
  readonly before: readonly TagValue[];
  readonly after: readonly TagValue[];
}

/** The matches have the tags' current values, and then their new ones. */
function editsOf(correction: Correction, assigned: readonly Column[], matches: Batch): TagEdit[] {
  const vectors = matches.columns.slice(MatchColumn.values);
  return Array.from({ length: matches.rows }, (_, row) => {
    const valuesFrom = (first: number): TagValue[] =>
      assigned.map((_, i) => copyOf(vectorValue(vectors[first + i]!, row)));
    const after = valuesFrom(assigned.length).map((value, i) => storedTag(value, assigned[i]!));
    const tags = new Map(assigned.map(({ colId }, i) => [colId, after[i]!]));
    return { table: matchedTable(correction, matches, row), tags, before: valuesFrom(0), after };
  });
}

/** Throws MND_NO_RIGHTS if the new tags would take a table out of what the user may write to. */
async function requireStillWritable(
  correction: Correction,
  assigned: readonly Column[],
  matches: Batch,
): Promise<void> {
  const { db, permitted: condition } = correction.table;
  if (condition === undefined) return;
  const edits = editsOf(correction, assigned, matches);
  for (const vgId of new Set(edits.map(({ table }) => table.vgId))) {
    const own = edits.filter(({ table }) => table.vgId === vgId);
    const tables = own.map(({ table: { uid }, tags }) => ({
      uid,
      newTags: Array.from(tags, ([colId, value]) => ({ colId, value })),
    }));
    const hashes = await correction.environment.vnodes.matchTables({ vgId, condition, tables });
    const outside = own[hashes.indexOf(NO_TAG_HASH)];
    if (outside !== undefined) throw outsideGrants({ db, name: outside.table.name }, 'changed');
  }
}

function setTags(
  correction: Correction,
  assigned: readonly Column[],
  matches: Batch,
  onChanged: (tables: number) => void,
): Promise<void> {
  const edits = editsOf(correction, assigned, matches);
  return correction.access.setTags(edits, (applied) => {
    for (const { table, before, after } of applied) {
      const { uid, name, vgId } = table;
      correction.undo.addTags(assigned, { uid, name, before, after }, vgId);
    }
    onChanged(applied.length);
  });
}

/** Copies a string, which is otherwise a view of its batch. */
function copyOf(value: TagValue): TagValue {
  return value instanceof Uint8Array ? Uint8Array.from(value) : value;
}

function storedTag(value: TagValue, tag: Column): TagValue {
  const converted = convertTag(value, tag);
  if ('reason' in converted) throw invalidOperation('invalid tag value', converted.reason);
  return converted.value;
}

function refused(detail: string): Error {
  return invalidOperation('invalid update', detail);
}
