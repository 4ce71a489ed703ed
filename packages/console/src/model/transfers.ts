/** The statements and lists of transfers: sources and pipes. Pure. */
import { quoteName, quoteText } from './quote.ts';
import type { Row } from './table.ts';

type Values = Readonly<Record<string, string>>;

/** The choices for `format`. */
export const FORMATS = ['json', 'value', 'line'] as const;
/** The choices for `time … as`. */
export const TIME_FORMS = ['ms', 's', 'us', 'ns', 'iso'] as const;

const FAULTS: readonly unknown[] = ['degraded', 'failing', 'silent'];

/** Whether a source, pipe or inflow has a fault now. */
export function hasFault({ status }: Row): boolean {
  return FAULTS.includes(status);
}

/** Sorts those with a fault first, then by name. */
export function faultsFirst(rows: readonly Row[]): Row[] {
  return rows.toSorted(
    (a, b) =>
      Number(hasFault(b)) - Number(hasFault(a)) ||
      String(a['name']).localeCompare(String(b['name'])),
  );
}

/** `format` and `timeForm` are among the choices above, `clauses` is SQL, and the rest is free text. */
export function createSourceSql(values: Values): string {
  const {
    name = '',
    broker = '',
    topic = '',
    supertable = '',
    format,
    time = '',
    timeForm,
    clauses = '',
  } = trimmed(values);
  return joinClauses([
    `create source ${quoteName(name)} from ${quoteName(broker.toLowerCase())} topic ${quoteText(topic)}`,
    `into ${quoteName(values['db']!)}.${quoteName(supertable)}${format === FORMATS[0] ? '' : ` format ${format}`}`,
    time && `time ${quoteText(time)} as ${timeForm}`,
    clauses,
  ]);
}

/** All values are free text. Without `supertable`, the whole database is copied. */
export function createPipeSql(values: Values): string {
  const {
    name = '',
    supertable = '',
    target = '',
    targetDb = '',
    tag = '',
    tagValue = '',
    prefix = '',
    deletes,
    rate = '',
  } = trimmed(values);
  const db = quoteName(values['db']!);
  const copied = supertable === '' ? `database ${db}` : `stable ${db}.${quoteName(supertable)}`;
  return joinClauses([
    `create pipe ${quoteName(name)} from ${copied} to ${quoteName(target.toLowerCase())}${targetDb && `.${quoteName(targetDb)}`}`,
    (tag || tagValue) && `tag ${quoteName(tag)} ${quoteText(tagValue)}`,
    prefix && `prefix ${quoteText(prefix)}`,
    deletes === 'yes' ? 'with deletes' : '',
    // The server refuses a quoted rate, and says what it expects.
    rate && `rate ${/^\d+$/u.test(rate) ? rate : quoteText(rate)}`,
  ]);
}

function trimmed(values: Values): Values {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, value.trim()]));
}

function joinClauses(clauses: readonly string[]): string {
  return clauses.filter(Boolean).join(' ');
}
