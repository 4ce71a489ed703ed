import { daysFromCivil, formatItems, type FormatItem, type NumberField } from '@tdnode/common';
import { ImportError } from '../import-error.ts';
import { fullYear } from './dates.ts';
import { dateField } from './time-fields.ts';

type Field = NumberField | 'meridiem';
type Fields = Partial<Record<Field, string>>;

/** One step of reading. Words are in lower case. */
type Step =
  | { readonly kind: 'separator' }
  | { readonly kind: 'word'; readonly word: string }
  | { readonly kind: 'name'; readonly field: Field; readonly names: readonly string[] }
  | { readonly kind: 'offset' }
  | Digits;

/** Patterns without a separator between them, which share one run of digits. */
interface Digits {
  readonly kind: 'digits';
  readonly parts: { readonly field: Field; readonly digits: number }[];
}

const EXAMPLE = "such as 'DD.MM.YYYY HH24:MI:SS'";
/** From the longest unit to the shortest; none may be left out before the last. */
const UNITS: readonly Field[] = ['year', 'month', 'day', 'hour', 'minute', 'second', 'fraction'];
const SEPARATOR = /[^\p{L}\d]+/uy;
const DIGITS = /\d+/y;
const OFFSET = /[^\p{L}\d+-]*(z|utc|gmt|[+-]\d\d?(?::?\d\d)?)/uy;
const decoder = new TextDecoder();

/**
 * Reads times by the patterns of `to_char`. Unlike in `to_timestamp`, every field must be there and
 * nothing may follow, so that a wrong pattern refuses rows instead of misplacing them.
 */
export class TimePattern {
  /** The decimal places of a second that it names. */
  readonly fractionDigits: number;
  readonly format: string;
  readonly #steps: readonly Step[];

  /** Throws ImportError. */
  constructor(format: string) {
    if (/%[a-z]/i.test(format))
      throw new ImportError(`expected the patterns of to_char, ${EXAMPLE}, not those with %`);
    const items = formatItems(format.trim());
    if (items === undefined) throw new ImportError('a double quote is not closed');
    checkFields(items);
    const numbers = items.filter((item) => item.kind === 'number');
    this.format = format;
    this.fractionDigits = numbers.find(({ field }) => field === 'fraction')?.digits ?? 0;
    this.#steps = stepsOf(items);
  }

  /** Rewrites a time with the year first, for `parseDate` to check; undefined if it does not match. */
  rewrite(time: string): string | undefined {
    const text = time.trim().toLowerCase();
    const fields: Fields = {};
    let at = 0;
    for (const step of this.#steps) {
      const length = take(step, text, at, fields);
      if (length === undefined) return undefined;
      at += length;
    }
    return at === text.length ? textOf(fields) : undefined;
  }
}

/** Without AM or PM, `HH` is taken as `HH24`. */
function fieldOf({ field }: Exclude<FormatItem, { kind: 'text' }>): Field {
  return field === 'hour12' ? 'hour' : field;
}

function checkFields(items: readonly FormatItem[]): void {
  const fields = new Set<Field>();
  for (const item of items) {
    if (item.kind === 'text') continue;
    const field = fieldOf(item);
    if (fields.has(field))
      throw new ImportError(
        `${item.pattern} names the ${field} again${field === 'month' ? '; minutes are MI' : ''}`,
      );
    fields.add(field);
  }
  if (fields.has('dayOfYear')) fields.add('month').add('day');
  const last = UNITS.findLastIndex((unit) => fields.has(unit));
  const missing = UNITS.slice(0, Math.max(1, last)).find((unit) => !fields.has(unit));
  if (missing !== undefined)
    throw new ImportError(`it has no ${missing}; expected a pattern ${EXAMPLE}`);
}

function stepsOf(items: readonly FormatItem[]): Step[] {
  const steps: Step[] = [];
  for (const item of items) {
    const last = steps.at(-1);
    if (item.kind === 'text') {
      for (const [, word] of lowerCase(item.bytes).matchAll(/([\p{L}\d]+)|[^\p{L}\d]+/gu))
        steps.push(word === undefined ? { kind: 'separator' } : { kind: 'word', word });
    } else if (item.kind === 'name')
      steps.push({ kind: 'name', field: item.field, names: item.names.map(lowerCase) });
    else if (item.field === 'zoneHour' || item.field === 'zoneMinute') {
      // An offset is read whole, since a separator would take its sign.
      if (last?.kind === 'separator') steps.pop();
      if (item.field === 'zoneHour') steps.push({ kind: 'offset' });
    } else {
      const part = { field: fieldOf(item), digits: item.digits };
      if (last?.kind === 'digits') last.parts.push(part);
      else steps.push({ kind: 'digits', parts: [part] });
    }
  }
  return steps;
}

function lowerCase(bytes: Uint8Array): string {
  return decoder.decode(bytes).toLowerCase();
}

/** Reads one step into `fields`. Returns the length of its text, or undefined if that does not match. */
function take(step: Step, text: string, at: number, fields: Fields): number | undefined {
  switch (step.kind) {
    case 'separator': {
      // Any punctuation matches, also the space that joins two columns, but not the sign of a number.
      const separator = matchAt(SEPARATOR, text, at)?.[0];
      return separator === undefined || separator.endsWith(' -') ? undefined : separator.length;
    }
    case 'word':
      return text.startsWith(step.word, at) ? step.word.length : undefined;
    case 'name': {
      const name = step.names.find((one) => text.startsWith(one, at));
      if (name !== undefined) fields[step.field] = name;
      return name?.length;
    }
    case 'offset': {
      const match = matchAt(OFFSET, text, at);
      if (match !== null) fields.zoneHour = match[1]!;
      return match?.[0].length;
    }
    case 'digits': {
      const run = matchAt(DIGITS, text, at)?.[0];
      return run !== undefined && splitDigits(run, step, fields, text[at - 1])
        ? run.length
        : undefined;
    }
  }
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** Returns false if the run has the wrong length. `before` is the character that precedes it. */
function splitDigits(
  run: string,
  { parts }: Digits,
  fields: Fields,
  before: string | undefined,
): boolean {
  const first = parts[0]!.field;
  // After a decimal mark, 5 is half a second. In a column of its own, it counts the pattern's unit.
  if (first === 'fraction' && (before === '.' || before === ',')) {
    fields.fraction = run;
    return true;
  }
  const width = parts.reduce((sum, { digits }) => sum + digits, 0);
  // Loggers write 08:30 as 830. A date such as 1112024 would be ambiguous.
  const mayBeShort = first === 'hour' || (parts.length === 1 && first !== 'year');
  const padded = mayBeShort ? run.padStart(width, '0') : run;
  let at = 0;
  for (const { field, digits } of parts) {
    fields[field] = padded.slice(at, at + digits);
    at += digits;
  }
  return padded.length === width;
}

function textOf(fields: Fields): string | undefined {
  const { month = '01', day = '01', hour = '00', minute = '00', second = '00' } = fields;
  const { dayOfYear, fraction = '0', meridiem = '', zoneHour: offset = '' } = fields;
  const year = fullYear(fields.year!);
  const date =
    dayOfYear === undefined
      ? `${year}-${month}-${day}`
      : dateField(daysFromCivil(year, 1, 1) + Number(dayOfYear) - 1);
  // Day 366 of a common year is in the next.
  if (!date.startsWith(`${year}-`)) return undefined;
  return `${date} ${hour}:${minute}:${second}.${fraction}${meridiem}${offset}`;
}
