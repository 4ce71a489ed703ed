/** Finds the table of each record: the target itself, or the child table that its name or tags give. */
import type { TagValue } from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { PlannedColumn } from '../plan/column-converters.ts';
import type { ImportPlan, ImportTarget } from '../plan/import-plan.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { RowOrder } from '../time/repeated-hour.ts';
import { isBad, type BadValue, type Value } from '../values/converters.ts';
import { NumberConverter } from '../values/number-converter.ts';
import { literalOf } from '../write/literal.ts';
import { childTableName } from './child-name.ts';
import { detached, valueOf } from './record-values.ts';
import { RepeatFinder, type SeenTimes } from './repeat-finder.ts';

/** A table that receives rows. */
export interface Destination {
  /** For a table that is found by its tags, the name that it gets if it is new. */
  readonly name: string;
  readonly tags: readonly TagValue[];
  /** The same text for the same tags. */
  readonly tagText: string;
  readonly firstLine: number;
  readonly seen: SeenTimes;
  readonly order: RowOrder;
}

/** Child tables that are remembered; beyond that all are forgotten, which costs only the exact count of repeats. */
const MAX_DESTINATIONS = 100_000;

const encoder = new TextEncoder();

/** The tables of one import. */
export class Destinations {
  readonly repeats = new RepeatFinder();
  readonly #target: ImportTarget;
  readonly #tags: readonly PlannedColumn[];
  readonly #tbname: PlannedColumn | undefined;
  /** The file's columns that decide the table. */
  readonly #keyIndexes: readonly number[];
  /** By the name if the file has names, or else by `tagText`. */
  readonly #tables = new Map<string, Destination>();
  /**
   * A cache by the raw text of the name and tag fields, which saves converting them in each row.
   */
  readonly #bySpelling = new Map<string | null, Destination>();

  constructor({ columns }: ImportPlan, target: ImportTarget) {
    this.#target = target;
    this.#tags = columns.filter(({ role }) => role === 'tag');
    this.#tbname = columns.find(({ role }) => role === 'tbname');
    const keys = this.#tbname === undefined ? this.#tags : [this.#tbname, ...this.#tags];
    this.#keyIndexes = keys.map(({ source }) => source.index);
  }

  of(record: CsvRecord): Destination | BadValue {
    const spelling = this.#spellingOf(record);
    const known = this.#bySpelling.get(spelling);
    if (known !== undefined) return known;
    if (this.#bySpelling.size === MAX_DESTINATIONS) this.#bySpelling.clear();
    const changedBefore = this.#changedTags();
    const found = this.#find(record);
    // Converters count the tags that they round or make NULL, for a note. Such a spelling is not
    // cached, so that each of its rows is counted.
    if (!('reason' in found) && this.#changedTags() === changedBefore)
      this.#bySpelling.set(spelling === null ? null : detached(spelling), found);
    return found;
  }

  #spellingOf({ fields, storedAs }: CsvRecord): string | null {
    const indexes = this.#keyIndexes;
    if (indexes.length === 1 && storedAs === undefined) return fields[indexes[0]!]!;
    let spelling = '';
    for (const index of indexes) {
      const field = fields[index]!;
      const mark = storedAs?.[index] === 'number' ? '#' : ':';
      // No decoded text has a lone surrogate, so these spellings differ from those of single fields.
      spelling += field === null ? '\ud800' : `\ud800${field.length}${mark}${field}`;
    }
    return spelling;
  }

  #changedTags(): number {
    let count = 0;
    for (const { converter } of this.#tags)
      count += (converter.missing ?? 0) + (converter.reduced ?? 0);
    return count;
  }

  #find(record: CsvRecord): Destination | BadValue {
    const values: Value[] = [];
    for (const tag of this.#tags) {
      const value = valueOf(tag, record);
      if (isBad(value)) return value;
      values.push(value);
    }
    const tagText = values.map((value, i) => literalOf(value, this.#tags[i]!.sqlType)).join();
    const name = this.#tbname && nameOf(this.#tbname, record);
    if (typeof name === 'object') return name;
    const known = this.#tables.get(name ?? tagText);
    if (known === undefined) return this.#add(name, values, detached(tagText), record);
    if (known.tagText === tagText) return known;
    return {
      reason: `the tags of table ${shown(name!)} differ from those in line ${known.firstLine}`,
    };
  }

  #add(
    name: string | undefined,
    values: readonly Value[],
    tagText: string,
    record: CsvRecord,
  ): Destination {
    if (this.#tables.size === MAX_DESTINATIONS) {
      this.#tables.clear();
      this.#bySpelling.clear();
      this.repeats.isExact = false;
    }
    const destination = {
      name: detached(name ?? this.#derivedName(values, record)),
      tags: values.map((value) => (typeof value === 'string' ? encoder.encode(value) : value)),
      tagText,
      firstLine: record.line,
      seen: this.repeats.addTable(),
      order: new RowOrder(),
    };
    this.#tables.set(name === undefined ? tagText : destination.name, destination);
    return destination;
  }

  #derivedName(values: readonly Value[], record: CsvRecord): string {
    if (this.#tags.length === 0) return this.#target.name;
    const literals = this.#tags.flatMap((tag, i) =>
      values[i] === null ? [] : [[tag.name, nameLiteral(tag, values[i]!, record)] as const],
    );
    return childTableName(this.#target.name, literals);
  }
}

function nameOf(column: PlannedColumn, record: CsvRecord): string | BadValue {
  const name = valueOf(column, record) as string | null | BadValue;
  if (name === null || name === '') return { reason: 'the name of the child table is missing' };
  if (typeof name === 'string' && /\p{Cc}/u.test(name))
    return { reason: `the table name ${shown(name)} has a control character` };
  return name;
}

/**
 * A tag's value as it enters the name of a new child table. Numbers other than integers keep the
 * file's spelling, so that the name is the same as in earlier releases.
 */
function nameLiteral(
  { converter, source, sqlType }: PlannedColumn,
  value: Value,
  record: CsvRecord,
): string {
  if (!(converter instanceof NumberConverter)) return literalOf(value, sqlType);
  const isStored = record.storedAs?.[source.index] === 'number';
  const written = converter.spelling.literalOf(record.fields[source.index]!, isStored) as string;
  const integer = converter.isInteger ? written.replace(/(?<=\d)\.0+$/, '') : written;
  return /^[+-]?\d+$/.test(integer) ? String(BigInt(integer)) : written;
}
