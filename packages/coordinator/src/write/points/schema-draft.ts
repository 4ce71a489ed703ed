/** A supertable's schema while it grows to hold a request, kept within the limits that the mnode enforces. Pure. */
import {
  COLUMN_NAME_MAX,
  OVERFLOW_TAG,
  ROW_BYTES_MAX,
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

/** The changes for one point, while they are checked. */
interface Trial {
  size: SchemaSize;
  readonly changes: ColumnShape[];
  /** Their stored names. */
  readonly names: Set<string>;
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
  readonly #timeName: string;
  /** By the names that points use. */
  readonly #changes = {
    field: new Map<string, ColumnShape>(),
    tag: new Map<string, ColumnShape>(),
  };
  readonly #names: Set<string>;
  #size: SchemaSize;
  #addsOverflowTag = false;

  constructor(measurement: string, stored: Supertable, timeName: string) {
    const { columns, tags } = stored.schema;
    this.#measurement = measurement;
    this.#stored = stored;
    this.#timeName = timeName;
    this.#names = new Set([PLACEHOLDER, OVERFLOW_TAG, ...columns, ...tags].map(({ name }) => name));
    this.#size = schemaSize({ columns: columns.length === 0 ? [TIME] : columns, tags });
  }

  /** The column or tag that a name goes into, as planned so far. */
  find(name: string, role: Role): ColumnShape | undefined {
    const stored = role === 'field' ? this.#stored.fields : this.#stored.tags;
    return this.#changes[role].get(name) ?? stored.get(name);
  }

  /**
   * The names of the needed tags that the supertable cannot take. Its room only shrinks, unless a
   * tag is dropped, so a series gets the same answer each time.
   */
  misfits(needs: readonly Need[]): Set<string> {
    const trial = this.#newTrial();
    const misfits = new Set<string>();
    for (const need of needs) {
      const problem = this.#try(need, trial);
      // A label without a name is invalid for Prometheus too.
      if (problem !== undefined && need.role === 'tag' && need.name !== '') misfits.add(need.name);
    }
    return misfits;
  }

  /**
   * Plans all changes that a point needs. If one is impossible, it plans none and returns the
   * reason.
   */
  admit(needs: readonly Need[], needsOverflowTag: boolean): string | undefined {
    if (this.#stored.isLocked) return this.#reasonOfLock(needs[0]!);
    const trial = this.#newTrial();
    for (const need of needs) {
      const problem = this.#try(need, trial);
      if (problem !== undefined) return problem;
    }
    needs.forEach(({ name, role }, i) => this.#changes[role].set(name, trial.changes[i]!));
    for (const name of trial.names) this.#names.add(name);
    this.#size = trial.size;
    this.#addsOverflowTag ||= needsOverflowTag;
    return undefined;
  }

  /** The statements that create or alter `table`, which is a quoted SQL name. */
  statements(table: string): string[] {
    const columns = this.#padded('field');
    const tags = this.#padded('tag');
    const overflow = this.#addsOverflowTag ? [OVERFLOW_TAG] : [];
    if (this.#stored.schemaUid !== 0) {
      const { fields: ownColumns, tags: ownTags } = this.#stored;
      const actions = [
        ...columns.map((one) =>
          growthAction('column', ownColumns.get(sentName(one.name, 'field')), one),
        ),
        ...tags.map((one) => growthAction('tag', ownTags.get(sentName(one.name, 'tag')), one)),
        ...overflow.map((one) => growthAction('tag', undefined, one)),
      ];
      return actions
        .filter((action) => action !== undefined)
        .map((action) => `alter table ${table} ${action}`);
    }
    if (columns.length === 0) return [];
    let time = [this.#timeName, '_ts', '_time'].find((name) => !this.#names.has(name)) ?? '__time';
    while (this.#names.has(time)) time = `_${time}`;
    const shape = {
      columns: [{ ...TIME, name: time }, ...columns],
      tags: [...(tags.length === 0 ? [PLACEHOLDER] : tags), ...overflow],
    };
    return [printNewTable(table, shape)];
  }

  #newTrial(): Trial {
    return { size: this.#size, changes: [], names: new Set() };
  }

  /** Adds a change to the trial, or returns the limit that it would break. */
  #try(need: Need, trial: Trial): string | undefined {
    const { role, type, bytes } = need;
    const before = this.find(need.name, role);
    const name = before?.name ?? this.#freeName(need, trial.names);
    const noun = role === 'field' ? 'column' : 'tag';
    const size = { ...trial.size };
    if (before === undefined) size[`${noun}s`]++;
    size[`${noun}Bytes`] += widthInRow(type, bytes) - (before ? widthInRow(type, before.bytes) : 0);
    const problem = this.#brokenLimit(need, name, size);
    if (problem !== undefined) return problem;
    trial.size = size;
    trial.names.add(name);
    trial.changes.push({ name, type, bytes });
    return undefined;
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
    const limit = exceededLimit({ ...size, tags: Math.max(size.tags, 1) });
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
    const room = role === 'field' ? ROW_BYTES_MAX - columnBytes : TAG_BYTES_MAX - tagBytes;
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
