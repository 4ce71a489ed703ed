/** Puts each field into its column, or into a *sibling*: a column for its values of another type. */
import { setField } from '@tdnode/protocols';
import type { FieldKind, MeasurementRows } from '@tdnode/coordinator';
import { isLong } from '../decode/json.ts';
import type { Field, Row } from '../decode/row.ts';

/** Without leading zeros, which mark a code rather than a quantity. */
const NUMBER = /^-?(?:0|[1-9]\d{0,18})(?:\.\d+)?(?:e[+-]?\d\d?)?$/i;
const SUFFIXES = { string: 'text', boolean: 'bool', float: 'number' } as const;

/** A refusal, or the type of a new column, may have been caused by another message of the write. */
export class MixedFaultError extends Error {}

/** Sets the fields of the rows of one write. */
export class RowFiller {
  /** The fields that went to a sibling, with its name. */
  readonly siblings = new Map<Field, string>();
  readonly #isShared: boolean;
  readonly #hasOldMapping: boolean;

  /** `isShared`: the write has several messages. */
  constructor(isShared: boolean, hasOldMapping: boolean) {
    this.#isShared = isShared;
    this.#hasOldMapping = hasOldMapping;
  }

  /** Sets a field of the row `at`. Returns the reason if it cannot be stored. Throws MixedFaultError. */
  set(rows: MeasurementRows, at: number, row: Row, field: Field): string | undefined {
    const { name, value, kind = kindOf(value) } = field;
    if (field.isStandIn && !hasColumn(rows, name)) return this.#setSibling(rows, at, row, field);
    const column = rows.named(name, kind);
    if (typeof column !== 'string' && column.kind === kind) return setField(rows, at, name, value);
    // A field without a column takes its kind from the first row that has it, and counts against
    // the write's limit, even if that row is refused later.
    if (this.#isShared && rows.stored?.fields.has(name) === false) throw new MixedFaultError();
    if (typeof column === 'string') return column;
    const converted = convert(value, column.kind);
    if (converted !== undefined) return setField(rows, at, name, converted);
    if (row.text === undefined || column.kind !== 'string')
      return this.#setSibling(rows, at, row, field);
    // A bare value has no type of its own, so a string column takes it. A number stays usable too.
    const reason = setField(rows, at, name, row.text);
    if (reason !== undefined || typeof value !== 'number' || this.#hasOldMapping) return reason;
    return this.#setSibling(rows, at, row, field);
  }

  #setSibling(rows: MeasurementRows, at: number, row: Row, field: Field): string | undefined {
    const name = `${field.name}__${SUFFIXES[kindOf(field.value)]}`;
    if (row.fields.some((other) => other.name === name))
      return `field "${field.name}" has another type than its column, and "${name}" is taken`;
    if (rows.stored?.isLocked === true && !rows.stored.fields.has(name))
      return `field "${field.name}" has no column of its type, and the schema of "${rows.name}" is locked`;
    this.siblings.set(field, name);
    return setField(rows, at, name, field.value);
  }
}

function hasColumn({ stored, fields }: MeasurementRows, name: string): boolean {
  return stored?.fields.has(name) === true || fields.some((one) => one.name === name);
}

function kindOf(value: Field['value']): keyof typeof SUFFIXES {
  if (typeof value === 'string') return 'string';
  return typeof value === 'boolean' ? 'boolean' : 'float';
}

/** The value for a column of another kind, or undefined if its meaning would change. */
function convert(value: Field['value'], kind: FieldKind): Field['value'] | undefined {
  if (kind === 'string' || typeof value === 'boolean') return undefined;
  if (typeof value === 'string') {
    if (kind === 'boolean' && /^(?:true|false)$/i.test(value))
      return value.toLowerCase() === 'true';
    return NUMBER.test(value) && !isLong(value) ? convert(Number(value), kind) : undefined;
  }
  if (kind === 'boolean') return value === 0 || value === 1 ? value : undefined;
  return kind === 'float' || typeof value === 'bigint' || Number.isInteger(value)
    ? value
    : undefined;
}
