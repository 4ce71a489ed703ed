import { isComment, isValue } from './lines.ts';
import { MAX_COLUMNS, type CsvRecord } from './record-reader.ts';

/** The table under a file's first header. `Layout` describes the fields. */
export interface HeadedTable {
  readonly width: number;
  readonly keyColumn: number;
  readonly preamble: readonly CsvRecord[];
}

const PLAIN_TIME_NAME = /^(?:ts|time|timestamp|date|datetime|zeit|datum|时间|日期)$/;
/** Much cheaper than `isValue`. */
const DIGITS_AND_MARKS = /^-?\d[\d.,]*$/;
const ZERO = 48;
const NINE = 57;

/** The columns of a file by their names: those of its first header, and those that later ones add. */
export class HeaderColumns {
  readonly headings: (string | null)[] = [];
  /** A name may occur several times. */
  readonly #columnsByName = new Map<string, number[]>();
  readonly #first: CsvRecord;
  readonly #layout: HeadedTable;
  readonly #keyName: string;
  readonly #preamble: ReadonlySet<string>;

  constructor(first: CsvRecord, layout: HeadedTable) {
    this.#first = first;
    this.#layout = layout;
    this.#keyName = nameOf(first.fields[layout.keyColumn] ?? null);
    this.#preamble = new Set(layout.preamble.map(({ fields }) => fields.join()));
    for (let i = 0; i < layout.width; i++) this.#add(first.fields[i] ?? null);
  }

  /** Whether a record among the data is a header. */
  isHeader(record: CsvRecord): boolean {
    const { fields } = record;
    // Fast path for nearly every row: a key field that begins with a digit is data.
    const code = fields[this.#layout.keyColumn]?.charCodeAt(0) ?? 0;
    if (code >= ZERO && code <= NINE) return false;
    if (record.isBroken || fields.length < 2) return false;
    // A value marks a row of data, unless it is a known column name, such as a channel's number.
    const isNew = (field: string | null): boolean => !this.#columnsByName.has(nameOf(field));
    if (fields.some((field) => DIGITS_AND_MARKS.test(field ?? '') && isNew(field))) return false;
    if (fields.some((field) => isValue(field) && isNew(field))) return false;
    if (this.#preamble.has(fields.join())) return false;
    const names = namesOf(record).filter((name) => name !== '');
    if (names.length < 2) return false;
    const known = names.filter((name) => this.#columnsByName.has(name) && !isValue(name)).length;
    // A comment may mention some of the columns, so it is a header only if it names them all.
    if (isComment(record) && !isComment(this.#first)) return known === this.#layout.width;
    if (known * 2 > names.length) return true;
    return names.some((name) => name === this.#keyName || PLAIN_TIME_NAME.test(name));
  }

  /**
   * Adds the new columns of a later header. A header that lacks the key column belongs to another
   * table, and adds none.
   */
  extend(header: CsvRecord): void {
    const columns = this.columnsOf(header);
    if (!columns.includes(this.#layout.keyColumn)) return;
    for (const [i, heading] of header.fields.entries())
      if (columns[i] === undefined && heading !== null && this.headings.length < MAX_COLUMNS)
        this.#add(heading);
  }

  /** The column of each field under a header; undefined where its name is unknown. */
  columnsOf(header: CsvRecord): (number | undefined)[] {
    const uses = new Map<string, number>();
    return namesOf(header).map((name) => {
      const earlierUses = uses.get(name) ?? 0;
      uses.set(name, earlierUses + 1);
      return this.#columnsByName.get(name)?.[earlierUses];
    });
  }

  #add(heading: string | null): void {
    const name = nameOf(heading);
    const columns = this.#columnsByName.get(name) ?? [];
    columns.push(this.headings.length);
    this.#columnsByName.set(name, columns);
    this.headings.push(heading);
  }
}

/** The headings of a line, normalized for comparison with those of other headers. */
export function namesOf({ fields }: CsvRecord): string[] {
  return fields.map(nameOf);
}

/** Ignores case, spacing, and a joined file's byte order mark. Signs count, as in `P+` and `P-`. */
function nameOf(heading: string | null): string {
  return (heading ?? '').toLowerCase().replaceAll(/[\s_#"]/g, '');
}
