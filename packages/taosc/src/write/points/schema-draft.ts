/** A supertable's schema while it grows to hold a request, kept within the limits that the mnode enforces. Pure. */
import {
  COLUMNS_MAX,
  COLUMN_NAME_MAX,
  ROW_BYTES_MAX,
  SqlType,
  TAGS_MAX,
  isPseudoColumn,
  isStringType,
  rowBytes,
  widthInRow,
  declaredType,
  type Column,
} from '@tdnode/common';
import { printName } from '@tdnode/sql';
import { columnLimitMessage } from '../rows/measurement-rows.ts';
import { PLACEHOLDER_TAG, qualifiedName, sentName, type Role } from './stored-names.ts';
import type { Supertable } from './supertable.ts';

/** A field or tag that one point needs added or widened, under the name that it was sent with. */
export interface Need extends Pick<Column, 'name' | 'type' | 'bytes'> {
  readonly role: Role;
}

/** A column or tag that is added or widened. */
interface Change extends Pick<Column, 'name' | 'type' | 'bytes'> {
  readonly isNew: boolean;
}

/** The maximum length of a string, in its type's unit: characters for NCHAR, otherwise bytes. */
const LONGEST = { field: 16_000, tag: 4000 } as const;

/**
 * Collects the schema changes of points one at a time (`admit`), then generates the DDL that all of
 * them need.
 */
export class SchemaDraft {
  readonly #measurement: string;
  readonly #stored: Supertable;
  /** By the names that points use. */
  readonly #changes = { field: new Map<string, Change>(), tag: new Map<string, Change>() };
  readonly #names: Set<string>;
  #counts: Record<Role, number>;
  #bytes: Record<Role, number>;

  constructor(measurement: string, stored: Supertable) {
    const { columns, tags } = stored.schema;
    this.#measurement = measurement;
    this.#stored = stored;
    this.#names = new Set([PLACEHOLDER_TAG, ...[...columns, ...tags].map(({ name }) => name)]);
    // A new supertable has its timestamp column.
    this.#counts = { field: Math.max(columns.length, 1), tag: tags.length };
    this.#bytes = { field: Math.max(rowBytes(columns), 8), tag: rowBytes(tags) };
  }

  /** The column or tag that a name goes into, as planned so far. */
  find(name: string, role: Role): Pick<Column, 'name' | 'type' | 'bytes'> | undefined {
    const stored = role === 'field' ? this.#stored.fields : this.#stored.tags;
    return this.#changes[role].get(name) ?? stored.get(name);
  }

  /**
   * Plans all changes that a point needs. If one is impossible, it plans none and returns the
   * reason.
   */
  admit(needs: readonly Need[]): string | undefined {
    const counts = { ...this.#counts };
    const bytes = { ...this.#bytes };
    const names = new Set<string>();
    const changes: Change[] = [];
    for (const need of needs) {
      const { role, type } = need;
      const before = this.find(need.name, role);
      const name = before?.name ?? this.#freeName(need, names);
      if (before === undefined) counts[role]++;
      bytes[role] += widthInRow(type, need.bytes) - (before ? widthInRow(type, before.bytes) : 0);
      const problem = this.#brokenLimit(need, name, counts, bytes[role]);
      if (problem !== undefined) return problem;
      const isNew = before === undefined || this.#changes[role].get(need.name)?.isNew === true;
      names.add(name);
      changes.push({ name, type, bytes: need.bytes, isNew });
    }
    needs.forEach(({ name, role }, i) => this.#changes[role].set(name, changes[i]!));
    for (const name of names) this.#names.add(name);
    this.#counts = counts;
    this.#bytes = bytes;
    return undefined;
  }

  /** The statements that create or alter `table`, which is a quoted SQL name. */
  statements(table: string): string[] {
    const columns = this.#padded('field');
    const tags = this.#padded('tag');
    if (this.#stored.schemaUid !== 0) {
      const alter = (change: Change, what: string): string =>
        `alter table ${table} ${change.isNew ? 'add' : 'modify'} ${what} ${definitionOf(change)}`;
      return [
        ...columns.map((one) => alter(one, 'column')),
        ...tags.map((one) => alter(one, 'tag')),
      ];
    }
    if (columns.length === 0) return [];
    let time = ['ts', '_ts', '_time'].find((name) => !this.#names.has(name)) ?? '__time';
    while (this.#names.has(time)) time = `_${time}`;
    const columnList = [`${printName(time)} timestamp`, ...columns.map(definitionOf)].join(', ');
    const tagList = tags.map(definitionOf).join(', ') || `${PLACEHOLDER_TAG} nchar(1)`;
    return [`create table if not exists ${table} (${columnList}) tags (${tagList})`];
  }

  #freeName({ name, role }: Need, planned: ReadonlySet<string>): string {
    const isTaken = this.#names.has(name) || planned.has(name) || isPseudoColumn(name);
    return isTaken || sentName(name, role) !== name ? qualifiedName(name, role) : name;
  }

  #brokenLimit(
    need: Need,
    name: string,
    counts: Record<Role, number>,
    bytes: number,
  ): string | undefined {
    const { role } = need;
    const what = `${role} "${need.name}"`;
    if (name === '') return `missing ${role} key`;
    if (Buffer.byteLength(name) > COLUMN_NAME_MAX)
      return `the name of ${role} "${name}" is longer than ${COLUMN_NAME_MAX} bytes`;
    // The DDL would fail, and with it the changes that other points need.
    if (/\p{Cc}/u.test(name))
      return `the name of ${role} ${JSON.stringify(name)} has a control character`;
    if (need.bytes > LONGEST[role])
      return `${what} is longer than ${LONGEST[role]} ${need.type === SqlType.NCHAR ? 'characters' : 'bytes'}`;
    if (role === 'tag' && this.#stored.schema.tags[0]?.type === SqlType.JSON)
      return `"${this.#measurement}" has no room for ${what}: a JSON tag must be the only tag`;
    if (counts.tag > TAGS_MAX)
      return `"${this.#measurement}" has no room for ${what}: at most ${TAGS_MAX} tags`;
    if (counts.field + Math.max(counts.tag, 1) > COLUMNS_MAX)
      return columnLimitMessage(this.#measurement, what);
    if (bytes <= ROW_BYTES_MAX) return undefined;
    return `"${this.#measurement}" has no room for ${what}: its ${role}s would take ${bytes} bytes, and ${ROW_BYTES_MAX} are allowed`;
  }

  /**
   * The changes, with strings widened beyond need so that the schema seldom changes, as far as the
   * row size limit allows.
   */
  #padded(role: Role): Change[] {
    const exact = [...this.#changes[role].values()];
    const padded = exact.map((change) =>
      isStringType(change.type)
        ? { ...change, bytes: Math.min(paddedLength(change.bytes), LONGEST[role]) }
        : change,
    );
    return this.#bytes[role] + rowBytes(padded) - rowBytes(exact) <= ROW_BYTES_MAX ? padded : exact;
  }
}

/**
 * Rounds a length up to a power of two (at least 16), or beyond 256 to a multiple of 64. Long
 * strings grow in small steps because a column can never shrink.
 */
function paddedLength(length: number): number {
  if (length > 256) return Math.ceil(length / 64) * 64;
  let padded = 16;
  while (padded < length) padded *= 2;
  return padded;
}

function definitionOf({ name, type, bytes }: Change): string {
  return `${printName(name)} ${declaredType({ type, bytes }).toLowerCase()}`;
}
