/** `alter table` and `alter stable`: changes to columns, tags and tag values. */
import { retryAfterSplit } from '@tdnode/client';
import {
  COLUMNS_MAX,
  ErrorCode,
  SqlType,
  TAGS_MAX,
  TaosError,
  invalidOperation,
  isOverflowTag,
  rowBytes,
  withWarnings,
  type Column,
  type Schema,
} from '@tdnode/common';
import {
  encodeChanges,
  withAnnouncedTags,
  type AdminResult,
  type Change,
  type SdbRecord,
  type Session,
  type TableMeta,
} from '@tdnode/contracts';
import type {
  AlterTable,
  AlterTableAction,
  ColumnDefinition,
  HintColumn,
  RenameColumn,
  RenameTag,
  SetOptions,
  SetTag,
  TagAssignment,
} from '@tdnode/sql';
import { unavailabilityOf } from '../cluster/view.ts';
import { commit, requireDb, stateOf, type Context } from '../context.ts';
import { followAlteredTag, requireStillWritable } from '../rights/altered-tags.ts';
import { widenStates } from '../rollups/follow-source.ts';
import { vgroupOf, type DbState, type SchemaState } from '../sdb/db-state.ts';
import { rollupsOf } from '../sdb/rollups.ts';
import { protectResults, protectStored } from '../stored/protect.ts';
import { columnDropRecords } from '../undo/dropped-column.ts';
import {
  checkJsonTag,
  columnTypeOf,
  declaredLength,
  defineTag,
  isColumnName,
  refuseTagHints,
} from './column.ts';
import { checkHints } from './column-hints.ts';
import { done } from './databases.ts';
import { checkSupertableKeep, supertableKeep } from './supertable-keep.ts';
import { checkTableOptions, checkTimestampTags, optionRecords } from './table-options.ts';
import { requireTable, awaitDelivery } from './tables.ts';
import { tagConverter, type TagConverter } from './tag-literal.ts';
import { lengthened, widened } from './widen-column.ts';
import { rowLimitOf } from './row-limit.ts';
import { checkTagBytes, tagLimitOf, type TagLimit } from './tag-limit.ts';
import { directoryService } from '../directory/directory-service.ts';

/** The internal user under which the server's own changes are listed. */
const SERVER_USER = '_root';

/** The altered schema, and the columns of the statement's result. */
interface SchemaChange {
  readonly columns: readonly Column[];
  readonly tags: readonly Column[];
  readonly nextColId: number;
  readonly nextTagId: number;
  readonly resultColumns: readonly Column[];
}

/** Runs the statement, whose text is `sql`. */
export function alterTable(
  context: Context,
  statement: AlterTable,
  session: Session,
  sql: string,
): Promise<AdminResult> {
  return alter(context, statement, session, { sql });
}

/** `checkedUid` is the table for which the stored statements are known to allow the change. */
async function alter(
  context: Context,
  statement: AlterTable,
  session: Session,
  { sql, checkedUid }: { readonly sql: string; readonly checkedUid?: number },
): Promise<AdminResult> {
  const db = requireDb(context, statement.table.db, session);
  const table = requireTable(db, statement.table.name);
  const { action } = statement;
  if (statement.isSupertable && table.kind !== 'stable')
    throw invalidOperation('table is not super table', table.name);
  checkTarget(action, table);
  if (action.kind === 'setTag')
    return retryAfterSplit(context.clock, () => {
      const current = requireDb(context, statement.table.db, session);
      return setTag(context, current, requireTable(current, table.name), { action, session });
    });
  if (action.kind === 'setOptions') return setOptions(context, db, table, action);
  if (action.kind === 'hintColumn') return hintColumn(table, action);
  if (table.isLocked === true && session.isAutomatic === true)
    throw invalidOperation(
      'the schema is locked',
      `${table.name} has schema_lock 1; to allow the change, run: ${sql}`,
    );
  if (action.kind === 'addTag') checkTimestampTags(action.columns, session);
  const entry = db.schemaByUid.get(table.schemaUid)!;
  const change = changeSchema(action, entry, session);
  const limit = rowLimitOf(session, entry.schema.columns);
  if (rowBytes(change.columns) > limit.bytes)
    throw invalidOperation(
      'column length too long',
      `${change.resultColumns[0]!.name}: ${limit.text}`,
    );
  if (checkedUid !== table.uid && ('name' in action || action.kind === 'modifyColumn')) {
    await ('name' in action
      ? protectStored(context, table, action, session)
      : protectResults(context, table, change.resultColumns[0]!, session));
    // The schema may have changed meanwhile.
    return alter(context, statement, session, { sql, checkedUid: table.uid });
  }
  const after = followAlteredTag(stateOf(context), entry, action);
  const isDrop = action.kind === 'dropColumn' || action.kind === 'dropTag';
  const { records: before, refusal } = isDrop
    ? columnDropRecords(context, db, { table, name: action.name, user: authorOf(session), sql })
    : { records: [] };
  await replaceSchema(context, db, entry, change, { before, after });
  const columns = change.resultColumns.map(({ name, type, bytes }) => ({ name, type, bytes }));
  const warning = refusal && `this cannot be undone, because ${refusal}`;
  return withWarnings({ kind: 'affected', rows: 0, columns } as const, [warning]);
}

/**
 * The user under which a change is listed for `undo`. When a continuous query alters its result
 * table, that is the server, so that `undo last` still finds the user's own change.
 */
function authorOf({ user, isForResults }: Session): string {
  return isForResults === true ? SERVER_USER : user;
}

/** Throws if the action does not apply to this kind of table. */
function checkTarget(action: AlterTableAction, table: TableMeta): void {
  switch (action.kind) {
    case 'addTag':
    case 'dropTag':
    case 'renameTag':
    case 'modifyTag':
      if (table.kind !== 'stable')
        throw invalidOperation('manipulation of tag available for super table', table.name);
      return;
    case 'setOptions':
      return;
    case 'setTag':
      if (table.kind === 'stable')
        throw invalidOperation('set tag value only available for table', table.name);
      return;
    default:
      if (table.kind === 'child')
        throw invalidOperation('column can only be modified by super table', table.name);
  }
}

async function setOptions(
  context: Context,
  db: DbState,
  { uid, name, kind, schema }: TableMeta,
  options: SetOptions,
): Promise<AdminResult> {
  const { keep: days } = options;
  checkTableOptions(options, { name, isSupertable: kind === 'stable', ...schema });
  if (days !== undefined) checkSupertableKeep(db, days);
  const kept = days === undefined ? undefined : supertableKeep(context, db, { uid, days });
  const records = [
    ...(kept === undefined ? [] : [kept.record]),
    ...optionRecords(context, db, uid, options),
  ];
  if (records.length > 0) await commit(context, records, kept?.commands);
  return done;
}

function hintColumn({ schema }: TableMeta, action: HintColumn): AdminResult {
  const column = schema.columns.find(({ name }) => name === action.name);
  if (column === undefined) {
    if (isNamed(schema, action.name)) refuseTagHints(action);
    throw invalidOperation('invalid column name', action.name);
  }
  checkHints(column, action.hints);
  return done;
}

/** Commits the next version of a schema, between other records of the same statement. */
export async function replaceSchema(
  context: Context,
  db: DbState,
  entry: SchemaState,
  change: Omit<SchemaChange, 'resultColumns'>,
  { before = [], after = [] }: Partial<Record<'before' | 'after', readonly SdbRecord[]>>,
): Promise<void> {
  const schema: Schema = {
    version: entry.schema.version + 1,
    columns: change.columns,
    tags: change.tags,
  };
  const { uid, name, isStable: isSupertable, created } = entry;
  const { nextColId, nextTagId } = change;
  const record = {
    kind: 'putSchema' as const,
    db: db.name,
    uid,
    name,
    isStable: isSupertable,
    created,
    nextColId,
    nextTagId,
    schema,
  };
  const states = rollupsOf(db)
    .filter(({ source }) => source === entry)
    .flatMap(({ table, definition }) => widenStates(db.name, table, definition, schema.columns));
  await commit(context, [...before, ...states, record, ...after]);
}

function changeSchema(
  action: Exclude<AlterTableAction, SetTag | SetOptions | HintColumn>,
  entry: SchemaState,
  session: Session,
): SchemaChange {
  const tagLimit = tagLimitOf(session, entry.schema.tags);
  switch (action.kind) {
    case 'addColumn':
      return addColumn(action.columns, entry);
    case 'dropColumn':
      return dropColumn(action.name, entry);
    case 'modifyColumn':
      return modifyColumn(action.columns, entry);
    case 'addTag':
      return addTag(action.columns, entry, tagLimit);
    case 'dropTag':
      return dropTag(action.name, entry);
    case 'modifyTag':
      return modifyTag(action.columns, entry, tagLimit);
    case 'renameColumn':
      return renameColumn(action, entry);
    case 'renameTag':
      return renameTag(action, entry);
  }
}

function unchanged({
  schema,
  nextColId,
  nextTagId,
}: SchemaState): Omit<SchemaChange, 'resultColumns'> {
  return { columns: schema.columns, tags: schema.tags, nextColId, nextTagId };
}

function isNamed(schema: Schema, name: string): boolean {
  return schema.columns.some((c) => c.name === name) || schema.tags.some((t) => t.name === name);
}

function addColumn(definitions: readonly ColumnDefinition[], entry: SchemaState): SchemaChange {
  if (definitions.length !== 1) throw invalidOperation('only support add one column');
  const definition = definitions[0]!;
  const { schema } = entry;
  const type = columnTypeOf(definition);
  if (!isColumnName(definition)) throw invalidOperation('invalid column name', definition.name);
  const bytes = declaredLength(definition, type);
  if (bytes <= 0) throw invalidOperation('invalid column length', definition.name);
  if (isNamed(schema, definition.name))
    throw invalidOperation('duplicated column names', definition.name);
  if (schema.columns.length + schema.tags.length >= COLUMNS_MAX)
    throw invalidOperation('too many columns');
  const column: Column = { name: definition.name, type, bytes, colId: entry.nextColId };
  return {
    ...unchanged(entry),
    columns: [...schema.columns, column],
    nextColId: entry.nextColId + 1,
    resultColumns: [column],
  };
}

function dropColumn(name: string, entry: SchemaState): SchemaChange {
  const { schema } = entry;
  if (schema.columns.length <= 2) throw invalidOperation('no columns can be dropped');
  const index = schema.columns.findIndex((column) => column.name === name);
  if (index === 0) throw invalidOperation('primary timestamp column cannot be dropped');
  if (index < 0) {
    if (!isNamed(schema, name)) throw invalidOperation('invalid column name', name);
    throw new TaosError(ErrorCode.MND_FIELD_NOT_EXIST, undefined, { detail: `${name} is a tag` });
  }
  return {
    ...unchanged(entry),
    columns: schema.columns.toSpliced(index, 1),
    resultColumns: [intResultColumn(name)],
  };
}

/** The result of a drop or rename reports the column as INT, whatever its type. */
function intResultColumn(name: string): Column {
  return { name, type: SqlType.INT, bytes: 4, colId: 0 };
}

function modifyColumn(definitions: readonly ColumnDefinition[], entry: SchemaState): SchemaChange {
  if (definitions.length !== 1) throw invalidOperation('only support one column');
  const { columns } = entry.schema;
  const index = columns.findIndex((column) => column.name === definitions[0]!.name);
  if (index < 0) throw invalidOperation('invalid column name', definitions[0]!.name);
  const column = widened(columns[index]!, definitions[0]!);
  checkHints(column, definitions[0]!.hints);
  const after = columns.with(index, column);
  return { ...unchanged(entry), columns: after, resultColumns: [column] };
}

function modifyTag(
  definitions: readonly ColumnDefinition[],
  entry: SchemaState,
  limit: TagLimit,
): SchemaChange {
  if (definitions.length !== 1) throw invalidOperation('only support one tag');
  const { tags } = entry.schema;
  const index = tags.findIndex((tag) => tag.name === definitions[0]!.name);
  if (index < 0) throw invalidOperation('invalid column name', definitions[0]!.name);
  const tag = lengthened(tags[index]!, definitions[0]!);
  refuseTagHints(definitions[0]!);
  const after = tags.with(index, tag);
  checkTagBytes(after, tag, limit);
  return { ...unchanged(entry), tags: after, resultColumns: [tag] };
}

function addTag(
  definitions: readonly ColumnDefinition[],
  entry: SchemaState,
  limit: TagLimit,
): SchemaChange {
  if (definitions.length !== 1) throw invalidOperation('only support add one tag');
  const { schema } = entry;
  const tag = defineTag(definitions[0]!, entry.nextTagId);
  const tags = [...schema.tags, tag];
  checkJsonTag(tags);
  if (limit.counted(tags).length > TAGS_MAX) throw invalidOperation('too many tags');
  checkTagBytes(tags, tag, limit);
  if (isNamed(schema, tag.name)) throw invalidOperation('duplicated column names', tag.name);
  return {
    ...unchanged(entry),
    tags,
    nextTagId: entry.nextTagId + 1,
    resultColumns: [tag],
  };
}

function dropTag(name: string, entry: SchemaState): SchemaChange {
  const { schema } = entry;
  if (schema.tags.length <= 1) throw invalidOperation('no tags can be dropped');
  if (!isNamed(schema, name)) throw invalidOperation('invalid column name', name);
  const index = schema.tags.findIndex((tag) => tag.name === name);
  if (index < 0) throw invalidOperation('invalid tag name', name);
  return {
    ...unchanged(entry),
    tags: schema.tags.toSpliced(index, 1),
    resultColumns: [intResultColumn(name)],
  };
}

/** Stored rows refer to the column by its id, which stays. */
function renameColumn({ name, newName, quoted }: RenameColumn, entry: SchemaState): SchemaChange {
  const { schema } = entry;
  const index = schema.columns.findIndex((column) => column.name === name);
  if (index < 0) {
    const why = isNamed(schema, name)
      ? 'is a tag: use rename tag'
      : `is not a column of ${entry.name}`;
    throw invalidOperation('invalid column name', `${name} ${why}`);
  }
  if (!isColumnName({ name: newName, quoted }))
    throw invalidOperation('invalid column name', newName);
  if (isNamed(schema, newName)) throw invalidOperation('duplicated column names', newName);
  const columns = schema.columns.with(index, { ...schema.columns[index]!, name: newName });
  return {
    ...unchanged(entry),
    columns,
    resultColumns: [intResultColumn(name), intResultColumn(newName)],
  };
}

function renameTag({ name, newName, quoted }: RenameTag, entry: SchemaState): SchemaChange {
  const { schema } = entry;
  if (!isNamed(schema, name)) throw invalidOperation('invalid column name', name);
  if (isNamed(schema, newName) || !isColumnName({ name: newName, quoted }))
    throw invalidOperation('invalid new tag name', newName);
  const index = schema.tags.findIndex((tag) => tag.name === name);
  if (index < 0)
    throw new TaosError(ErrorCode.MND_TAG_NOT_EXIST, undefined, { detail: `${name} is not a tag` });
  // The overflow tag is exempt from the limits on tags only under its own name. Renamed, it would
  // exceed them.
  if (isOverflowTag(schema.tags[index]!))
    throw invalidOperation('invalid tag name', `${name} holds labels, and cannot be renamed`);
  const tags = schema.tags.with(index, { ...schema.tags[index]!, name: newName });
  return {
    ...unchanged(entry),
    tags,
    resultColumns: [intResultColumn(name), intResultColumn(newName)],
  };
}

/**
 * Tag values live in the vnode, like rows. The mnode logs only their hashes, and the statement
 * fails if the vgroup is unavailable or rejects the change.
 */
async function setTag(
  context: Context,
  db: DbState,
  table: TableMeta,
  { action, session }: { readonly action: SetTag; readonly session: Session },
): Promise<AdminResult> {
  const convert = tagConverter(context, session, 'invalid tag value');
  const changes = action.values.map((assignment) => tagChange(db, table, assignment, convert));
  await requireStillWritable(context, db, { ...table, newTags: changes }, session);
  const { cluster, vnodes } = context;
  const vgroup = vgroupOf(db, table.vgId);
  const [
    reason = cluster.isAwaitingReports ? undefined : unavailabilityOf(cluster, { db, vgroup }),
  ] = await awaitDelivery(context, db, [table.name]);
  if (reason !== undefined) throw reason;
  const assignments = changes.map((change) => ({ ...change, schemaUid: table.schemaUid }));
  await withAnnouncedTags(directoryService(context), table.vgId, assignments, (proof) =>
    vnodes.write(table.vgId, 'change', encodeChanges([...changes, ...proof])),
  );
  // Without this warning, a user might run `undo last`, which would undo an earlier change instead.
  // Dialect 2 gets no warning, because it responds as TDengine does.
  const warning = 'this cannot be undone, unlike an update of tags';
  return session.dialect === 2 ? done : withWarnings(done, [warning]);
}

/** Builds the change for one assignment. If a tag is assigned twice, the later value wins. */
function tagChange(
  db: DbState,
  table: TableMeta,
  { name, value }: TagAssignment,
  convert: TagConverter,
): Extract<Change, { kind: 'setTag' }> {
  const { tags, columns } = table.schema;
  const tag = tags.find((candidate) => candidate.name === name);
  if (tag === undefined) {
    const isColumn = name === 'tbname' || columns.some((column) => column.name === name);
    throw invalidOperation(
      isColumn ? 'update normal column not supported' : 'invalid column name',
      name,
    );
  }
  return {
    kind: 'setTag',
    uid: table.uid,
    colId: tag.colId,
    value: convert(value, tag, db),
  };
}
