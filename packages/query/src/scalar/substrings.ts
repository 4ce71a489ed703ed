/** Functions that search a string or return a part of it. Positions count characters from 1. */
import type { Operand, RowWriter } from './operands.ts';
import { measureRows, writeRows } from './operands.ts';
import type { ScalarDoc, ScalarFunction, ValueType } from './scalar-function.ts';
import type { TextBuilder } from './text-builder.ts';
import { afterCharacters, characters } from './texts.ts';
import { BIGINT, BOOL, isNumber, isText, typeOf } from './value-types.ts';

const SPACE = 32;

/** A function whose result is a part of its first argument; `accepted` tests the other arguments. */
function part(
  name: string,
  accepted: readonly ((arg: ValueType) => boolean)[],
  doc: ScalarDoc,
  write: RowWriter,
): ScalarFunction {
  return {
    name,
    doc,
    arity: [accepted.length + 1, accepted.length + 1],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    result: ([text, ...others]) =>
      isText(text!) && others.every((arg, i) => accepted[i]!(arg)) ? typeOf(text!) : undefined,
    evaluate: (args, rows) => writeRows(args, rows, write),
  };
}

/** The byte after `count` characters; a negative count is from the end. */
function boundary({ bytes, start, end }: Operand, count: number): number {
  const skipped = count < 0 ? characters(bytes, start, end) + count : count;
  return afterCharacters(bytes, start, end, skipped);
}

const left = part(
  'left',
  [isNumber],
  {
    usage: 'left(text, n)',
    description: 'The first n characters; for a negative n, all but the last -n.',
    example: "select left('current', 3), left('current', -3) from t1 limit 1",
  },
  (builder, text, n) => builder.append(text.bytes, text.start, boundary(text, n.integer)),
);

const right = part(
  'right',
  [isNumber],
  {
    usage: 'right(text, n)',
    description: 'The last n characters; for a negative n, all but the first -n.',
    example: "select right('current', 3), right('current', -3) from t1 limit 1",
  },
  (builder, text, n) => {
    if (n.integer !== 0) builder.append(text.bytes, boundary(text, -n.integer), text.end);
  },
);

const substringIndex = part(
  'substring_index',
  [isText, isNumber],
  {
    usage: 'substring_index(text, delimiter, n)',
    description:
      'The text before the n-th delimiter; for a negative n, the text after the n-th from the end. The whole text if there are fewer.',
    example: "select substring_index('plant.line.motor', '.', 2) from t1 limit 1",
  },
  (builder, text, delimiter, { integer: n }) => {
    const { length } = delimiter;
    if (length === 0 || n === 0) return;
    let at = n > 0 ? text.start - length : text.end;
    for (let found = 0; found < Math.abs(n); found++) {
      at = n > 0 ? text.find(delimiter, at + length) : text.findLast(delimiter, at);
      if (at < 0) return builder.append(text.bytes, text.start, text.end);
    }
    builder.append(text.bytes, n > 0 ? text.start : at + length, n > 0 ? at : text.end);
  },
);

/** Writes the n-th field between delimiters. */
export const writeField: RowWriter = (builder, text, delimiter, { integer: n }) => {
  const { length } = delimiter;
  let skipped = n - 1;
  if (n < 0) skipped = (length === 0 ? 0 : text.count(delimiter)) + 1 + n;
  if (skipped < 0) return;
  if (length === 1)
    return writeFieldAfter(builder, text, delimiter.bytes[delimiter.start]!, skipped);
  // An empty delimiter leaves the whole text as the only field.
  let start = text.start;
  let next = length === 0 ? -1 : text.find(delimiter, start);
  for (let i = 0; i < skipped; i++) {
    if (next < 0) return;
    start = next + length;
    next = text.find(delimiter, start);
  }
  builder.append(text.bytes, start, next < 0 ? text.end : next);
};

/** Writes the field after so many delimiters of one byte, in one pass. */
function writeFieldAfter(
  builder: TextBuilder,
  { bytes, start, end }: Operand,
  delimiter: number,
  skipped: number,
): void {
  let first = start;
  for (let left = skipped; left > 0 && first < end; first++) if (bytes[first] === delimiter) left--;
  let after = first;
  while (after < end && bytes[after] !== delimiter) after++;
  builder.append(bytes, first, after);
}

const splitPart = part(
  'split_part',
  [isText, isNumber],
  {
    usage: 'split_part(text, delimiter, n)',
    description:
      'The n-th field between delimiters, counted from the end for a negative n. Empty if there is no such field.',
    example: "select split_part('plant.line.motor', '.', 2) from t1 limit 1",
  },
  writeField,
);

function trim(name: 'trim' | 'ltrim' | 'rtrim', where: string): ScalarFunction {
  const isLeft = name !== 'rtrim';
  const isRight = name !== 'ltrim';
  const spaces: RowWriter = (builder, { bytes, start, end }) => {
    if (isLeft) while (start < end && bytes[start] === SPACE) start++;
    if (isRight) while (end > start && bytes[end - 1] === SPACE) end--;
    builder.append(bytes, start, end);
  };
  const repetitions: RowWriter = (builder, text, affix) => {
    const { length } = affix;
    if (isLeft && length > 0) while (text.hasAt(affix, text.start)) text.start += length;
    if (isRight && length > 0) while (text.hasAt(affix, text.end - length)) text.end -= length;
    builder.append(text.bytes, text.start, text.end);
  };
  return {
    name,
    doc: {
      usage: `${name}(text), ${name}(text, affix)`,
      description: `Removes ${where} spaces, or repetitions of the whole affix.`,
      example: `select ${name}('  a  '), ${name}('--a--', '-') from t1 limit 1`,
    },
    arity: [1, 2],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    result: (args) => (args.every(isText) ? typeOf(args[0]!) : undefined),
    evaluate: (args, rows) => writeRows(args, rows, args.length === 1 ? spaces : repetitions),
  };
}

function positionIn(text: Operand, sought: Operand): number {
  const at = text.find(sought, text.start);
  return at < 0 ? 0 : characters(text.bytes, text.start, at) + 1;
}

function search(
  name: string,
  type: ValueType,
  doc: ScalarDoc,
  measure: (a: Operand, b: Operand) => number,
): ScalarFunction {
  return {
    name,
    doc,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    result: (args) => (args.every(isText) ? type : undefined),
    evaluate: (args, rows) => measureRows(args, rows, measure),
  };
}

export const substrings: readonly ScalarFunction[] = [
  left,
  right,
  substringIndex,
  splitPart,
  trim('trim', 'leading and trailing'),
  trim('ltrim', 'leading'),
  trim('rtrim', 'trailing'),
  search(
    'position',
    BIGINT,
    {
      usage: 'position(part, text)',
      description:
        'Position of the first occurrence of the part, in characters from 1; 0 if there is none.',
      example: "select position('r', 'current') from t1 limit 1",
    },
    (sought, text) => positionIn(text, sought),
  ),
  search(
    'strpos',
    BIGINT,
    {
      usage: 'strpos(text, part)',
      description: '`position` with the argument order of PostgreSQL.',
      example: "select strpos('current', 'r') from t1 limit 1",
    },
    positionIn,
  ),
  search(
    'starts_with',
    BOOL,
    {
      usage: 'starts_with(text, prefix)',
      description: 'Whether the text begins with the prefix; case-sensitive.',
      example: "select starts_with('current', 'cur') from t1 limit 1",
    },
    (text, prefix) => (text.hasAt(prefix, text.start) ? 1 : 0),
  ),
];
