import {
  invalidOperation,
  isNumberType,
  isWideType,
  sqlTypes,
  typeName,
  type Column,
} from '@tdnode/common';
import type { Session, TableMeta } from '@tdnode/contracts';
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
import { ColumnReads } from './column-reads.ts';
import type { Need, Needs } from './needs.ts';
import { mayList } from './show-statements.ts';
import { StoredGraph, inSlices, outlineStored } from './stored-graph.ts';

/** How often a check runs while new statements that use the table keep arriving. */
const MAX_ROUNDS = 3;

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
 * name in one of them stands for. Sources and pipes follow every change. Other requests may run
 * meanwhile, so it also throws if their statements arrive faster than they are checked.
 */
export async function protectStored(
  context: Context,
  table: TableMeta,
  removal: Removal,
  session: Session,
): Promise<void> {
  /** The text of each statement in the last round, by its kind and name. */
  let checked = new Map<string, string>();
  for (let round = 0; ; round++) {
    await outlineStored(context);
    const graph = new StoredGraph(stateOf(context));
    const tables = affectedTables(graph.all, table, removal);
    // Other statements do not count, so a user without rights here cannot hold up the change.
    const concerned = graph.withViews(tables.flatMap((one) => claimsOn(graph, one)));
    if (concerned.every(({ entry }) => checked.get(describeStored(entry)) === entry.sql)) return;
    if (round === MAX_ROUNDS)
      throw invalidOperation(
        'stored statements keep changing',
        `statements that use ${printTableName(table)} were stored during each of ${MAX_ROUNDS} checks, and may need ${removal.name}. Nothing was altered: try again`,
      );

    const conflicts = new Map<Needs, Conflict>();
    for (const one of tables)
      for (const conflict of await conflictsOf(graph, one, removal))
        if (!conflicts.has(conflict.needs)) conflicts.set(conflict.needs, conflict);
    refuseConflicts(context, [...conflicts.values()], session);
    checked = new Map(concerned.map(({ entry }) => [describeStored(entry), entry.sql]));
  }
}

/**
 * Throws like `protectStored` if a continuous query could not follow a column's new type. The sum of
 * an INT is stored as a BIGINT, which cannot be widened when the INT becomes a DOUBLE.
 */
export async function protectResults(
  context: Context,
  table: TableMeta,
  widened: Column,
  session: Session,
): Promise<void> {
  const { family } = sqlTypes[widened.type];
  const before = table.schema.columns.find(({ colId }) => colId === widened.colId)!;
  if (sqlTypes[before.type].family === family) return;
  const isStuck = ({ type }: Column): boolean =>
    isNumberType(type) && isWideType(type) && sqlTypes[type].family !== family;
  await outlineStored(context);
  const conflicts = new StoredGraph(stateOf(context)).all.flatMap((needs) => {
    if (needs.target === undefined || !needs.hasClaimOn(table.db)) return [];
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
  for (const { uid, db } of tables.values())
    for (const needs of all) {
      const { target } = needs;
      if (target === undefined || !hasTag(target) || !needs.hasClaimOn(db)) continue;
      if (needs.sources[0]?.uid === uid) tables.set(target.uid, target);
    }
  return [...tables.values()];
}

/** The statements that read or write the table, and may prevent a change of it. */
function claimsOn(graph: StoredGraph, table: TableMeta): Needs[] {
  const hasSchema = (other?: TableMeta): boolean => other?.schemaUid === table.schemaUid;
  const users = graph.readers(
    (needs) => hasSchema(needs.target) || needs.reads(table.db, hasSchema),
  );
  return graph.all.filter(
    (needs) => users.has(needs) && !isTransferKind(needs.entry.kind) && needs.hasClaimOn(table.db),
  );
}

/** The statements that need the table as it is. */
async function conflictsOf(
  graph: StoredGraph,
  table: TableMeta,
  removal: Removal,
): Promise<Conflict[]> {
  const concerned = claimsOn(graph, table);
  const conflictOfNames = nameCheck(graph, table, removal);
  const reasons = new Map<Needs, string | undefined>();
  await inSlices(graph.withViews(concerned), (needs) => {
    const ofViews = Array.from(graph.viewsOf(needs).values(), (view) => reasons.get(view));
    // A view with a conflict need not be resolved, since all its readers have that conflict too.
    const reason =
      ofViews.find(Boolean) ?? conflictOfResults(needs, table, removal) ?? conflictOfNames(needs);
    reasons.set(needs, reason);
  });
  return concerned.flatMap((needs) => {
    const reason = reasons.get(needs);
    return reason === undefined ? [] : [{ needs, reason }];
  });
}

/** Says why a continuous query could no longer store its results, if that is so. */
function conflictOfResults(needs: Needs, table: TableMeta, removal: Removal): string | undefined {
  if (needs.target === undefined) return undefined;
  const { name, newName } = removal;
  const { schemaUid, schema } = table;
  const what = `${name} of ${printTableName(table)}`;
  const position = schema.columns.findIndex((column) => column.name === name);
  const losesResults =
    position >= 0 && needs.starMatching === (newName === undefined ? 'position' : 'name');
  const isWritten =
    (losesResults && position > 0) || needs.writes().some((one) => one.name === name);
  if (needs.target.schemaUid === schemaUid && isWritten) return `writes ${what}`;
  if (!needs.sources.some((source) => source.schemaUid === schemaUid)) return undefined;
  if (losesResults) return `reads ${what}`;
  const copy = needs.target.kind === 'stable' && position < 0 ? needs.target : undefined;
  const isCopied = copy?.schema.tags.some((tag) => tag.name === name) === true;
  if (isCopied && copy.schema.columns.some((column) => column.name === newName))
    return `has a result named ${newName}`;
  return undefined;
}

/** Returns a function that says how a name in a statement's own text would change its meaning, if one does. */
function nameCheck(
  graph: StoredGraph,
  table: TableMeta,
  { name, newName }: Removal,
): (needs: Needs) => string | undefined {
  const { schemaUid, schema } = table;
  const altered = (columns: readonly Column[]): Column[] =>
    columns.flatMap((column) => {
      if (column.name !== name) return column;
      return newName === undefined ? [] : { ...column, name: newName };
    });
  const proposed = { schemaUid, columns: altered(schema.columns), tags: altered(schema.tags) };
  const present = new ColumnReads(graph, { ...schema, schemaUid });
  const future = new ColumnReads(graph, proposed);
  return (needs) => {
    const query = needs.query();
    const after = future.resolve(needs, query);
    const changed = present.resolve(needs, query).find((use, at) => use && !isSame(use, after[at]));
    if (changed === undefined) return undefined;
    return newName === undefined || changed.some((need) => need.name !== newName)
      ? `reads ${name} of ${printTableName(table)}`
      : `uses the name ${newName} for something else`;
  };
}

function isSame(use: readonly Need[], other: ColumnUse<Need>): boolean {
  return use.length === other?.length && use.every(({ id }, at) => id === other[at]!.id);
}

function dropStatementOf({ entry: { kind, name }, target }: Needs): string {
  if (kind === 'view' || kind === 'tsma') return `drop ${kind} ${name}`;
  if (target === undefined || name !== printTableName(target))
    return `drop ${kind} ${printName(name)}`;
  return `kill stream ${target.kind === 'stable' ? 0 : target.vgId}:${target.uid}`;
}
