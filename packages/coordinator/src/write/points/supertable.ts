/** The supertable of a measurement, as points are matched against it. */
import {
  OVERFLOW_TAG,
  SHARED_VALUE_BYTES,
  SqlType,
  TABLE_NAME_MAX,
  countedTags,
  hasLength,
  isOverflowTag,
  typeWidth,
  type Column,
  type Schema,
  type TagValue,
} from '@tdnode/common';
import type { Condition, TableMeta } from '@tdnode/contracts';
import { filterOfTable } from '@tdnode/query';
import { convertTag } from '../rows/conversion.ts';
import type { StoredFields } from '../rows/stored-fields.ts';
import type { StoredTags } from './overflow.ts';
import { childTableName, type SeriesKey } from './series-key.ts';
import { PLACEHOLDER_TAG, sentName, type Role } from './stored-names.ts';

/** `schemaUid` is 0 for a supertable that does not exist yet. */
export interface Supertable extends StoredFields {
  /** By the names that points use. */
  readonly tags: ReadonlyMap<string, Column>;
  /** Its `OVERFLOW_TAG`, which is not in `tags`. */
  readonly overflowTag: Column | undefined;
  /** Why the measurement cannot have a supertable, if it cannot. */
  readonly obstacle: string | undefined;
  /** See `TableMeta`. */
  readonly permitted: Condition | undefined;
  readonly isLocked: boolean;
  /**
   * A key for the layout of the columns. Supertables with the same key can have their rows read
   * together, and sent in one shared group. Undefined if this one's rows cannot be shared.
   */
  readonly likeness: string | undefined;
}

/**
 * Wider supertables use no shared groups. Sharing saves work per supertable, which then matters
 * less than the work per row.
 */
const MAX_SHARED_COLUMNS = 32;

const NO_SCHEMA: Schema = { version: 0, columns: [], tags: [] };

/** The bytes of recent tag values, which many series share, and the limits of that cache. */
const recentValues = new Map<string, Uint8Array>();
const RECENT_VALUES = 2048;
const RECENT_LENGTH = 256;

/** Describes what the mnode has under a measurement's name. */
export function supertableOf(name: string, table: TableMeta | undefined): Supertable {
  const { schema, schemaUid } =
    table?.kind === 'stable' ? table : { schema: NO_SCHEMA, schemaUid: 0 };
  const tags = countedTags(schema.tags).filter((tag) => tag.name !== PLACEHOLDER_TAG);
  return {
    schema,
    schemaUid,
    keepDays: table?.kind === 'stable' ? table.keepDays : undefined,
    fields: bySentName(schema.columns.slice(1), 'field'),
    tags: bySentName(tags, 'tag'),
    overflowTag: schema.tags.find(isOverflowTag),
    obstacle: obstacleOf(name, table),
    permitted: table?.permitted,
    isLocked: table?.isLocked === true,
    likeness: table?.kind === 'stable' ? likenessOf(table) : undefined,
  };
}

function likenessOf({ schema, keepDays, isLocked }: TableMeta): string | undefined {
  const { version, columns } = schema;
  // A supertable with its own `keep` cannot share, because its rows are checked separately.
  if (keepDays !== undefined || columns.length > MAX_SHARED_COLUMNS) return undefined;
  if (columns.some(({ type }) => hasLength(type) || typeWidth(type) !== SHARED_VALUE_BYTES))
    return undefined;
  const named = columns.map(({ colId, type, name }) => [colId, type, name]);
  return JSON.stringify([version, isLocked === true, named]);
}

/** Whether a table can have this name. */
export function isTableName(name: string): boolean {
  return name !== '' && Buffer.byteLength(name) <= TABLE_NAME_MAX;
}

function obstacleOf(name: string, table: TableMeta | undefined): string | undefined {
  if (name === '') return 'missing measurement';
  if (!isTableName(name))
    return `the name of measurement "${name}" is longer than ${TABLE_NAME_MAX} bytes`;
  if (table === undefined || table.kind === 'stable') return undefined;
  return `"${name}" is a ${table.kind} table, not a supertable: it cannot hold series`;
}

function bySentName(columns: readonly Column[], role: Role): Map<string, Column> {
  const byName = new Map<string, Column>();
  for (const column of columns) {
    const name = sentName(column.name, role);
    if (name === column.name || !byName.has(name)) byName.set(name, column);
  }
  return byName;
}

/**
 * A series' value for each tag of the supertable. Returns undefined if a tag must first be added or
 * widened, and the reason if a value can never be stored.
 */
export function tagValuesOf(
  key: StoredTags,
  { schema, schemaUid, tags, overflowTag }: Supertable,
): TagValue[] | string | undefined {
  const values: TagValue[] = schema.tags.map(() => null);
  let fits = schemaUid !== 0;
  for (const pair of key.tags) {
    const tag = tags.get(pair[0]);
    const text = pair[1];
    if (tag?.type === SqlType.NCHAR && text.length <= Math.min(tag.bytes, RECENT_LENGTH)) {
      values[schema.tags.indexOf(tag)] = encoded(text);
      continue;
    }
    const converted = tag && convertTag(text, tag);
    if (converted !== undefined && 'value' in converted)
      values[schema.tags.indexOf(tag!)] = converted.value;
    else if (tag === undefined || hasLength(tag.type)) fits = false;
    else return converted!.reason;
  }
  if (key.overflow === undefined) return fits ? values : undefined;
  const overflow = Buffer.from(key.overflow);
  if (overflow.length > OVERFLOW_TAG.bytes)
    return `the labels without a tag of their own take ${overflow.length} bytes as JSON, and ${OVERFLOW_TAG.bytes} are allowed`;
  if (!fits || overflowTag === undefined) return undefined;
  values[schema.tags.indexOf(overflowTag)] = overflow;
  return values;
}

/** Whether the user's grants cover a new table of a series, even if its tags do not fit yet. */
export function isPermitted(key: SeriesKey, { permitted, tags }: Supertable): boolean {
  if (permitted === undefined) return true;
  const values = new Map<number, TagValue>();
  for (const [name, text] of key.tags) {
    const tag = tags.get(name);
    if (tag === undefined) continue;
    const converted = hasLength(tag.type) ? { value: Buffer.from(text) } : convertTag(text, tag);
    if ('value' in converted) values.set(tag.colId, converted.value);
  }
  const tag = (colId: number): TagValue => values.get(colId) ?? null;
  return filterOfTable(permitted, { uid: 0, tid: 0, name: childTableName(key), tag }) === true;
}

function encoded(text: string): Uint8Array {
  let bytes = recentValues.get(text);
  if (bytes !== undefined) return bytes;
  if (recentValues.size === RECENT_VALUES) recentValues.clear();
  bytes = Buffer.from(text);
  recentValues.set(text, bytes);
  return bytes;
}
