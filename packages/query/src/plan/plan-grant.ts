/** The condition of a grant, as the filter that vnodes apply to child tables. */
import {
  SqlType,
  invalidOperation,
  isTextType,
  timeZone,
  type TagValue,
  type TaosError,
} from '@tdnode/common';
import { rightsChecked, type Condition } from '@tdnode/contracts';
import { partsOf, printExpression, type Expression } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts } from '../bind/expression.ts';
import { bindTable } from '../bind/from.ts';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { canFail, isVolatile } from '../logical/expr.ts';
import { filterOfTable } from '../operators/tag-filter.ts';
import { FragmentColumns } from '../physical/fragment-columns.ts';
import { scanFilterOf } from '../physical/scan-filter.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';

/** What decides the meaning of a grant's condition. `user` is the one who has the grant. */
export type GrantSettings = Pick<PlanEnvironment, 'user' | 'precision'>;

const ENDS_IN_OFFSET = /:\d\d(?:\.\d+)? ?(?:z|[+-]\d\d(?::?\d\d)?)$/iu;

/** The functions whose value changes without any change of a tag or a grant. */
const UNSTEADY_CALLS: ReadonlySet<string> = new Set(['now', 'today', 'server_version']);

/**
 * Binds the condition with the standard meanings of dialect 3, whatever the dialect of its author or
 * of a reader. Throws TaosError unless it depends only on a table's tags and name, and cannot fail.
 */
export function planGrantCondition(
  written: Expression,
  table: PlanTable,
  settings: GrantSettings,
): Condition {
  checkParts(written, table);
  const condition = bindCondition(written, table, settings);
  tryOut(condition, table);
  return condition;
}

/**
 * Evaluates each part of the condition once. A pattern is compiled only then, so this reveals an
 * invalid one.
 */
function tryOut(condition: Condition, table: PlanTable): void {
  if (condition.kind === 'and' || condition.kind === 'or') {
    for (const part of condition.parts) tryOut(part, table);
    return;
  }
  const texts = table.schema.tags.filter(({ type }) => isTextType(type));
  const tag = (id: number): TagValue =>
    texts.some(({ colId }) => colId === id) ? new Uint8Array(0) : null;
  filterOfTable(condition, { uid: 0, tid: 0, name: '', tag });
}

function bindCondition(written: Expression, table: PlanTable, settings: GrantSettings): Condition {
  const environment: PlanEnvironment = {
    ...settings,
    // The same text must mean the same tables in every session, and after a dump.
    timeZone: timeZone('UTC'),
    table: () => rightsChecked(table, 'no user'),
    vgroups: () => [],
    db: undefined,
    dialect: 3,
    version: '',
    now: 0,
    keepColumnName: false,
    memoryBudgetBytes: Infinity,
  };
  const { node, scope } = bindTable({ ...table, alias: undefined, start: 0 }, environment);
  const context = bindContext(environment, DIALECTS);
  const site = plainSite(context, scope, 'illegal column name');
  const conditions = bindConjuncts(context.dialect.condition(written, scope), site, 'where');
  const { exprs } = context;
  if (conditions.some((one) => isVolatile(one) || canFail(one) || !exprs.runsInVnodes(one)))
    throw refused(`${printExpression(written)} may fail or vary; compare tags with constants`);
  const columns = new FragmentColumns(node.sources, exprs);
  const { condition } = scanFilterOf(conditions, undefined, columns, true);
  return condition ?? { kind: 'constant', value: true };
}

function checkParts(part: Expression, table: PlanTable): void {
  if ('select' in part) throw refused('it cannot have a subquery');
  if (part.kind === 'now' || (part.kind === 'call' && UNSTEADY_CALLS.has(part.name)))
    throw refused(`it cannot depend on ${printExpression(part)}`);
  if (part.kind === 'column' && typeOfTag(part, table) === undefined)
    throw refused(`${part.name} is not a tag of ${table.name}`);
  const parts = partsOf(part);
  const isText = (one: Expression): boolean => isTextType(typeOfTag(one, table) ?? SqlType.INT);
  // In such an operation, text is converted to a number. So `site = 0` would hold for every site
  // whose name is a word.
  if (part.kind !== 'call' && parts.some(isText) && parts.some(isNumber))
    throw refused(`${printExpression(part)} mixes text with a number; quote the number`);
  const isTime = (one: Expression): boolean => typeOfTag(one, table) === SqlType.TIMESTAMP;
  const local = parts.find((one) => one.kind === 'string' && !ENDS_IN_OFFSET.test(one.value));
  if (part.kind !== 'call' && local !== undefined && parts.some(isTime))
    throw refused(`${printExpression(local)} needs a time zone, as in '2026-01-01T08:00:00+08:00'`);
  for (const inner of parts) checkParts(inner, table);
}

function typeOfTag(part: Expression, { schema }: PlanTable): SqlType | undefined {
  if (part.kind !== 'column') return undefined;
  if (part.name === 'tbname') return SqlType.BINARY;
  return schema.tags.find(({ name }) => name === part.name)?.type;
}

function isNumber(part: Expression): boolean {
  if (part.kind === 'unary') return isNumber(part.operand);
  return part.kind === 'number' || part.kind === 'bool';
}

function refused(detail: string): TaosError {
  return invalidOperation('invalid condition of a grant', detail);
}
