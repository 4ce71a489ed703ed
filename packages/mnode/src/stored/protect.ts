import {
  invalidOperation,
  isNumberType,
  isWideType,
  sqlTypes,
  typeName,
  type Column,
} from '@tdnode/common';
import { NO_STREAM_OWNER, type Session, type TableMeta } from '@tdnode/contracts';
import {
  describeStored,
  isTransferKind,
  partsOf,
  printName,
  printTableName,
  type ColumnUse,
  type Expression,
  type StoredKind,
} from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { storedStatements } from '../sdb/stored-statements.ts';
import { Needs, type Need } from './needs.ts';
import { mayList } from './show-statements.ts';

const KIND_NAMES: Partial<Record<StoredKind, string>> = {
  stream: 'a continuous query',
  tsma: 'a rollup',
  alert: 'an alert rule',
};

/** A column or tag that is dropped or, with `newName`, renamed. */
export interface Removal {
  readonly name: string;
  readonly newName?: string;
}

/**
 * Throws TSC_INVALID_OPERATION, naming the stored statements, if the removal would change what a
 * name in one of them stands for. Sources and pipes follow every change.
 */
export function protectStored(
  context: Context,
  table: TableMeta,
  removal: Removal,
  session: Session,
): void {
  const all = allNeeds(context);
  const tables = affectedTables(all, table, removal);
  const conflicts = all.flatMap((needs) => {
    const reason = tables.map((one) => conflictOf(needs, one, removal)).find(Boolean);
    return reason === undefined ? [] : [{ needs, reason }];
  });
  refuseConflicts(context, conflicts, session);
}

/**
 * Throws like `protectStored` if a continuous query could not follow a column's new type. The sum of
 * an INT is stored as a BIGINT, which cannot be widened when the INT becomes a DOUBLE.
 */
export function protectResults(
  context: Context,
  table: TableMeta,
  widened: Column,
  session: Session,
): void {
  const { family } = sqlTypes[widened.type];
  const before = table.schema.columns.find(({ colId }) => colId === widened.colId)!;
  if (sqlTypes[before.type].family === family) return;
  const isStuck = ({ type }: Column): boolean =>
    isNumberType(type) && isWideType(type) && sqlTypes[type].family !== family;
  const conflicts = allNeeds(context).flatMap((needs) => {
    if (needs.sources[0]?.schemaUid !== table.schemaUid) return [];
    const stuck = needs
      .results()
      .find(({ column, expression }) => isStuck(column) && mayTakeType(expression, widened.name));
    if (stuck === undefined) return [];
    const { name, type } = stuck.column;
    const reason = `computes its column ${name} from ${widened.name}, and ${typeName(type)} cannot be widened`;
    return [{ needs, reason }];
  });
  refuseConflicts(context, conflicts, session);
}

/** Whether an expression's type may depend on a column's. The mnode has no planner to be sure. */
function mayTakeType(expression: Expression, column: string): boolean {
  if (expression.kind === 'column') return expression.name === column;
  if (expression.kind === 'cast') return false;
  if (expression.kind === 'call' && expression.name === 'count') return false;
  return partsOf(expression).some((part) => mayTakeType(part, column));
}

function allNeeds(context: Context): Needs[] {
  const state = stateOf(context);
  return storedStatements(state)
    .filter((entry) => entry.user !== NO_STREAM_OWNER && !isTransferKind(entry.kind))
    .map((entry) => new Needs(state, entry));
}

/** A stored statement that prevents a change. In a message, `reason` follows its name. */
export interface Conflict {
  readonly needs: Needs;
  readonly reason: string;
}

/** Throws if there are conflicts, naming the statements that the user may see. */
export function refuseConflicts(
  context: Context,
  conflicts: readonly Conflict[],
  session: Session,
): void {
  if (conflicts.length === 0) return;
  const user = requireUser(context, session.user);
  const reasons = conflicts.map(({ needs, reason }) =>
    mayList(user, needs.entry)
      ? `${describeStored(needs.entry)} ${reason} (${dropStatementOf(needs)})`
      : `a statement of user ${needs.entry.user} in another database needs it`,
  );
  // Some clients show no detail, so the message names the first.
  const { entry } = conflicts[0]!.needs;
  const kind = KIND_NAMES[entry.kind] ?? `a ${entry.kind}`;
  const advice = conflicts.some(({ needs }) => needs.entry.kind === 'tsma')
    ? '. After a rename, undrop tsma brings a rollup back with its states'
    : '';
  throw invalidOperation(
    `name is used by ${kind}${mayList(user, entry) ? `: ${entry.name}` : ''}`,
    `${reasons.join('; ')}. Copy the text from show statements, drop the statement, make the change, and create it again${advice}`,
  );
}

/** The table and, for a tag, the result supertables that would repeat the change. */
function affectedTables(all: readonly Needs[], table: TableMeta, { name }: Removal): TableMeta[] {
  const hasTag = ({ schema }: TableMeta): boolean => schema.tags.some((tag) => tag.name === name);
  if (!hasTag(table)) return [table];
  const tables = new Map([[table.uid, table]]);
  for (const uid of tables.keys())
    for (const { sources, target } of all)
      if (sources[0]?.uid === uid && target !== undefined && hasTag(target))
        tables.set(target.uid, target);
  return [...tables.values()];
}

/** Says why the statement needs the table as it is, if it does. */
function conflictOf(needs: Needs, table: TableMeta, removal: Removal): string | undefined {
  const { name, newName } = removal;
  const { schemaUid, schema } = table;
  const what = `${name} of ${printTableName(table)}`;
  const position = schema.columns.findIndex((column) => column.name === name);
  const losesResults =
    position >= 0 && needs.starMatching === (newName === undefined ? 'position' : 'name');
  const isWritten =
    (losesResults && position > 0) || needs.writes().some((one) => one.name === name);
  if (needs.target?.schemaUid === schemaUid && isWritten) return `writes ${what}`;
  if (!needs.sources.some((source) => source.schemaUid === schemaUid)) return undefined;
  if (losesResults) return `reads ${what}`;
  const copy = needs.target?.kind === 'stable' && position < 0 ? needs.target : undefined;
  const isCopied = copy?.schema.tags.some((tag) => tag.name === name) === true;
  if (isCopied && copy.schema.columns.some((column) => column.name === newName))
    return `has a result named ${newName}`;
  const altered = (columns: readonly Column[]): Column[] =>
    columns.flatMap((column) => {
      if (column.name !== name) return column;
      return newName === undefined ? [] : { ...column, name: newName };
    });
  const proposed = { schemaUid, columns: altered(schema.columns), tags: altered(schema.tags) };
  const after = needs.reads(proposed);
  const changed = needs.reads().find((use, at) => use && idsOf(use) !== idsOf(after[at]));
  if (changed === undefined) return undefined;
  return newName === undefined || changed.some((need) => need.name !== newName)
    ? `reads ${what}`
    : `uses the name ${newName} for something else`;
}

function idsOf(use: ColumnUse<Need>): string | undefined {
  return use?.map(({ id }) => id).join();
}

function dropStatementOf({ entry: { kind, name }, target }: Needs): string {
  if (kind === 'view' || kind === 'tsma') return `drop ${kind} ${name}`;
  if (target === undefined || name !== printTableName(target))
    return `drop ${kind} ${printName(name)}`;
  return `kill stream ${target.kind === 'stable' ? 0 : target.vgId}:${target.uid}`;
}
