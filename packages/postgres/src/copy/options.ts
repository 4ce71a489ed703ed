/** Checks the options of a COPY by PostgreSQL's rules, which keep the data unambiguous. */
import { syntaxError } from '@tdnode/common';
import { readBoolean } from '@tdnode/query';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { ColumnChoice, CopyFormat, TextFormat } from './format.ts';

/** An option as it was written, with at most one kind of value. */
export interface CopyOption {
  readonly name: string;
  readonly start: number;
  readonly text?: string;
  readonly columns?: ColumnChoice;
}

type Direction = 'from' | 'to';
type Options = ReadonlyMap<string, CopyOption>;

const TEXT_OPTIONS = ['format', 'encoding', 'delimiter', 'null', 'header'];
const CSV_OPTIONS = { from: ['force_null', 'force_not_null'], to: ['force_quote'] };
/** It is written once for each NULL of a result. */
const MAX_NULL_BYTES = 256;

/** The format that the options describe. Throws TaosError. */
export function formatOf(list: readonly CopyOption[], direction: Direction): CopyFormat {
  const options = new Map<string, CopyOption>();
  for (const option of list) {
    if (options.has(option.name))
      throw syntaxError(`the option ${option.name} is given twice`, option.start);
    options.set(option.name, option);
  }
  const name = (textOf(options, 'format', /^(?:text|csv|binary)$/, 'text, csv or binary') ??
    'text') as CopyFormat['name'];
  const known = {
    binary: ['format', 'encoding'],
    text: TEXT_OPTIONS,
    csv: [...TEXT_OPTIONS, 'quote', 'escape', ...CSV_OPTIONS[direction]],
  }[name];
  for (const option of list)
    if (!known.includes(option.name))
      throw syntaxError(
        `copy … ${direction} in the ${name} format has no option ${option.name}, only ${known.join(', ')}`,
        option.start,
      );
  textOf(options, 'encoding', /^(?:utf-?8|unicode)$/i, 'UTF8');
  return name === 'binary' ? { name } : textFormat(name, options, direction);
}

function textFormat(name: TextFormat['name'], options: Options, direction: Direction): TextFormat {
  const isCsv = name === 'csv';
  const character = (option: string): string | undefined =>
    textOf(
      options,
      option,
      /^(?![\r\n])\p{ASCII}$/u,
      "one ASCII character other than a line break, such as E'\\t'",
    );
  const delimiter = character('delimiter') ?? (isCsv ? ',' : '\t');
  const quote = character('quote') ?? '"';
  const nullText =
    textOf(options, 'null', /^[^\r\n]*$/, 'a string without line breaks') ?? (isCsv ? '' : '\\N');
  if (isCsv ? delimiter === quote : /[\\.a-z\d]/.test(delimiter))
    throw invalid(
      `the delimiter cannot be '${delimiter}', which ${isCsv ? 'is the quote' : 'occurs in escapes'}`,
    );
  if (nullText.includes(delimiter) || (isCsv && nullText.includes(quote)))
    throw invalid(`the null text '${nullText}' cannot contain the delimiter or the quote`);
  if (Buffer.byteLength(nullText) > MAX_NULL_BYTES)
    throw invalid(`the null text has more than ${MAX_NULL_BYTES} bytes`);
  return {
    name,
    delimiter: delimiter.charCodeAt(0),
    nullText: Buffer.from(nullText),
    header: headerOf(options.get('header'), direction),
    quote: quote.charCodeAt(0),
    escape: (character('escape') ?? quote).charCodeAt(0),
    forceQuote: choiceOf(options.get('force_quote')),
    forceNull: choiceOf(options.get('force_null')),
    forceNotNull: choiceOf(options.get('force_not_null')),
  };
}

function textOf(
  options: Options,
  name: string,
  form: RegExp,
  expected: string,
): string | undefined {
  const option = options.get(name);
  if (option === undefined) return undefined;
  if (option.text !== undefined && form.test(option.text)) return option.text;
  throw wrongValue(option, expected);
}

function headerOf(option: CopyOption | undefined, direction: Direction): TextFormat['header'] {
  if (option === undefined) return false;
  const word = option.text?.toLowerCase() ?? (option.columns === undefined ? 'true' : '');
  const truth = readBoolean(word);
  if (truth !== undefined) return truth;
  if (word === 'match' && direction === 'from') return word;
  throw wrongValue(option, direction === 'from' ? 'true, false or match' : 'true or false');
}

function choiceOf(option: CopyOption | undefined): ColumnChoice {
  if (option === undefined) return [];
  if (option.columns === undefined) throw wrongValue(option, 'a list of columns, or *');
  return option.columns;
}

function wrongValue({ name, text }: CopyOption, expected: string): PostgresError {
  return invalid(
    `the option ${name} must be ${expected}${text === undefined ? '' : `, not '${text}'`}`,
  );
}

function invalid(message: string): PostgresError {
  return new PostgresError(SqlState.invalidParameterValue, message);
}
