/** A supertable's schema while it grows to hold a request, kept within the limits that the mnode enforces. Pure. */
import {
  COLUMN_NAME_MAX,
  SqlType,
  TAG_BYTES_MAX,
  declaredType,
  isPseudoColumn,
  isStringType,
  rowBytes,
  widthInRow,
} from '@tdnode/common';
import {
  exceededLimit,
  growthAction,
  printNewTable,
  schemaSize,
  type ColumnShape,
  type SchemaSize,
} from '@tdnode/sql';
import { PLACEHOLDER_TAG, qualifiedName, sentName, type Role } from './stored-names.ts';
import type { Supertable } from './supertable.ts';

/** A field or tag that one point needs added or widened, under the name that it was sent with. */
export interface Need extends ColumnShape {
  readonly role: Role;
}

/** What the settings and the feature level decide of a schema. */
export interface SchemaRules {
  /** The time column of a new supertable, unless a field or tag has that name. */
  readonly timeName: string;
  readonly rowBytesMax: number;
}

/** The maximum length of a string, in its type's unit: characters for NCHAR, otherwise bytes. */
const LONGEST = { field: 65_000, tag: 4000 } as const;

/** A new supertable has this column, and this tag unless it gets others. */
const TIME: ColumnShape = { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 };
const PLACEHOLDER: ColumnShape = { name: PLACEHOLDER_TAG, type: SqlType.NCHAR, bytes: 1 };

/**
 * Collects the schema changes of points one at a time (`admit`), then generates the DDL that all of
 * them need.
 */
export class SchemaDraft {
  readonly #measurement: string;
  readonly #stored: Supertable;
  readonly #rules: SchemaRules;
  /** By the names that points use. */
  readonly #changes = {
    field: new Map<string, ColumnShape>(),
    tag: new Map<string, ColumnShape>(),
  };
  readonly #names: Set<string>;
  #size: SchemaSize;

  constructor(measurement: string, stored: Supertable, rules: SchemaRules) {
    const { columns, tags } = stored.schema;
    this.#measurement = measurement;
    this.#stored = stored;
    this.#rules = rules;
    this.#names = new Set([PLACEHOLDER_TAG, ...[...columns, ...tags].map(({ name }) => name)]);
    this.#size = schemaSize({ columns: columns.length === 0 ? [TIME] : columns, tags });
  }

  /** The column or tag that a name goes into, as planned so far. */
  find(name: string, role: Role): ColumnShape | undefined {
    const stored = role === 'field' ? this.#stored.fields : this.#stored.tags;
    return this.#changes[role].get(name) ?? stored.get(name);
  }

  /**
   * Plans all changes that a point needs. If one is impossible, it plans none and returns the
   * reason.
   */
  admit(needs: readonly Need[]): string | undefined {
    if (this.#stored.isLocked) return this.#reasonOfLock(needs[0]!);
    const size = { ...this.#size };
    const names = new Set<string>();
    const changes: ColumnShape[] = [];
    for (const need of needs) {
      const { role, type } = need;
      const before = this.find(need.name, role);
      const name = before?.name ?? this.#freeName(need, names);
      const noun = role === 'field' ? 'column' : 'tag';
      if (before === undefined) size[`${noun}s`]++;
      size[`${noun}Bytes`] +=
        widthInRow(type, need.bytes) - (before ? widthInRow(type, before.bytes) : 0);
      const problem = this.#brokenLimit(need, name, size);
      if (problem !== undefined) return problem;
      names.add(name);
      changes.push({ name, type, bytes: need.bytes });
    }
    needs.forEach(({ name, role }, i) => this.#changes[role].set(name, changes[i]!));
    for (const name of names) this.#names.add(name);
    this.#size = size;
    return undefined;
  }

  /** The statements that create or alter `table`, which is a quoted SQL name. */
  statements(table: string): string[] {
    const columns = this.#padded('field');
    const tags = this.#padded('tag');
    if (this.#stored.schemaUid !== 0) {
      const { fields: ownColumns, tags: ownTags } = this.#stored;
      const actions = [
        ...columns.map((one) =>
          growthAction('column', ownColumns.get(sentName(one.name, 'field')), one),
        ),
        ...tags.map((one) => growthAction('tag', ownTags.get(sentName(one.name, 'tag')), one)),
      ];
      return actions
        .filter((action) => action !== undefined)
        .map((action) => `alter table ${table} ${action}`);
    }
    if (columns.length === 0) return [];
    let time =
      [this.#rules.timeName, '_ts', '_time'].find((name) => !this.#names.has(name)) ?? '__time';
    while (this.#names.has(time)) time = `_${time}`;
    const shape = {
      columns: [{ ...TIME, name: time }, ...columns],
      tags: tags.length === 0 ? [PLACEHOLDER] : tags,
    };
    return [printNewTable(table, shape)];
  }

  #reasonOfLock({ name, role }: Need): string {
    const column = this.find(name, role);
    const problem = column === undefined ? 'is unknown' : `is too long for ${declaredType(column)}`;
    return `${role} "${name}" ${problem}, and the schema of "${this.#measurement}" is locked`;
  }

  #freeName({ name, role }: Need, planned: ReadonlySet<string>): string {
    const isTaken = this.#names.has(name) || planned.has(name) || isPseudoColumn(name);
    return isTaken || sentName(name, role) !== name ? qualifiedName(name, role) : name;
  }

  #brokenLimit(need: Need, name: string, size: SchemaSize): string | undefined {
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
    const limit = exceededLimit({ ...size, tags: Math.max(size.tags, 1) }, this.#rules.rowBytesMax);
    return limit && `"${this.#measurement}" has no room for ${what}: ${limit}`;
  }

  /**
   * The changes, with strings widened beyond need so that the schema seldom changes, as far as the
   * row size limit allows.
   */
  #padded(role: Role): ColumnShape[] {
    const exact = [...this.#changes[role].values()];
    const padded = exact.map((change) =>
      isStringType(change.type)
        ? { ...change, bytes: Math.min(paddedLength(change.bytes), LONGEST[role]) }
        : change,
    );
    const { columnBytes, tagBytes } = this.#size;
    const room =
      role === 'field' ? this.#rules.rowBytesMax - columnBytes : TAG_BYTES_MAX - tagBytes;
    return rowBytes(padded) - rowBytes(exact) <= room ? padded : exact;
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
