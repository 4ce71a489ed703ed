/** Reads the words after a parameter's name as its value. No word is dropped without a finding. */
import type { ConfigLine } from './line.ts';
import type { NumberParameter, Parameter, ParameterName, TextParameter } from './parameters.ts';
import { hasFlag, parameters } from './parameters.ts';
import { isRemoteParameter, withRemote } from './remotes.ts';
import type { Finding } from './table/row.ts';
import { convert, isDuration, leadingNumber, unitsLike } from './units.ts';

/** A value, a finding, or a value with a warning. */
export interface Reading {
  readonly value?: string | number;
  readonly finding?: Finding;
}

const NOT_UTF8 =
  'is not valid UTF-8; save the file as UTF-8, or name its encoding in a line such as "charset GBK"';

/** What TDengine allows after a value: a tier and a primary flag, and a label such as `(CST, +0800)`. */
const SUFFIXES: Partial<Record<ParameterName, { pattern: RegExp; hint: string }>> = {
  dataDir: {
    pattern: /^[0-2](?: (?:0|1|primary))?$/u,
    hint: 'only a level (0 to 2) and a primary flag (0 or 1) may follow; put a folder with spaces between @ signs',
  },
  timezone: {
    pattern: /^\([^()]*\)$/u,
    hint: 'write one word, such as Asia/Shanghai, or UTC-8 for eight hours east of UTC',
  },
};

const error = (text: string): Reading => ({ finding: { level: 'error', text } });
const warning = (text: string): Reading => ({ finding: { level: 'warning', text } });

/** Validates a line of the parameter `name`, whose value so far is `before`. */
export function readValue(name: ParameterName, line: ConfigLine, before: string | number): Reading {
  const row: Parameter = parameters[name];
  // Where a value has several parts, they may be quoted together, as a container's variables are.
  const parts = line.words.join(' ').trim().split(/\s+/u);
  if (isRemoteParameter(name)) {
    if (parts.some((part) => part.includes('\ufffd'))) return error(NOT_UTF8);
    const words = line.words.length === 1 ? parts : line.words;
    const outcome = withRemote(name, String(before), { ...line, words });
    return 'problem' in outcome ? error(outcome.problem) : outcome;
  }
  if (hasFlag(name, 'fixed'))
    return warning('is fixed at build time and cannot be set, the line is ignored');
  if (parts[0] === '') return warning('no value, the line is ignored');
  if (line.words[0]!.includes('\ufffd') && !hasFlag(name, 'unused')) return error(NOT_UTF8);
  if (row.kind === 'number') return readNumber(name, row, parts);
  // Spaces beside the commas of a list belong to its value.
  if (name === 'defaultPasswordFrom')
    return readText(name, row, { ...line, words: [parts.join(' ').replaceAll(/ ?, ?/gu, ',')] });
  return readText(name, row, name === 'timezone' ? { ...line, words: parts } : line);
}

function readText(name: ParameterName, row: TextParameter, { words, isCut }: ConfigLine): Reading {
  const [word = '', ...rest] = words;
  const value = row.choices === undefined ? word : word.toLowerCase();
  if (row.choices?.includes(value) === false) return error(`expected ${row.choices.join(' or ')}`);
  if (Buffer.byteLength(value) > row.maxLength) {
    const limit = `at most ${row.maxLength} bytes are allowed`;
    // The default could be another server's folder, or every address of the host.
    if (hasFlag(name, 'strict')) return error(limit);
    const shown = row.default === '' ? 'the default' : `the default ${row.default}`;
    return warning(`${limit}, ${shown} stays`);
  }
  const finding = row.check?.(value);
  if (finding !== undefined) return finding.level === 'error' ? { finding } : { value, finding };
  const suffix = SUFFIXES[name];
  if (rest.length > 0 && suffix?.pattern.test(rest.join(' ')) !== true)
    return withSurplus(
      name,
      value,
      rest,
      suffix?.hint ?? 'put a value with spaces between @ signs',
    );
  if (isCut && rest.length === 0)
    return { value, ...warning('the value ends at #; put a value with # between @ signs') };
  if (/^[“”„‘’«]/u.test(value))
    return { value, ...warning('typographic quotes are part of the value; quote with " or @') };
  if (row.type === 'folder' && /^~|\$/u.test(value))
    return { value, ...warning('~ and $ are not expanded, they are part of the name') };
  const [level = '0'] = rest;
  if (name === 'dataDir' && level !== '0') return { value, ...noTier(level) };
  return { value };
}

/** In TDengine, a disk above level 0 gets only old rows, so it may be a slow one. */
function noTier(level: string): Reading {
  return warning(
    `level ${level} is no tier: like any other, this disk gets whole vnodes, with their WAL and newest rows, and no rows move to it as they age; write level 0 if it is fast enough for that`,
  );
}

function readNumber(name: ParameterName, row: NumberParameter, words: readonly string[]): Reading {
  const [first = '', ...rest] = words;
  const { unit, choices } = row;
  const isInteger = row.type !== 'float' && choices === undefined;
  const range =
    choices?.join(' or ') ?? `${row.min} to ${row.max}${unit === undefined ? '' : ` ${unit}`}`;
  const units = unit === undefined ? '' : `, or a number with one unit (${unitsLike(unit)})`;
  const kind = choices === undefined ? `${isInteger ? 'an integer' : 'a number'} from ` : '';
  const expected = `expected ${kind}${range}${units}`;
  const digits = leadingNumber(first);
  if (digits === undefined) return error(expected);
  // `taosd -C` prints a unit in parentheses.
  const written = (first.slice(digits.length) || (rest[0] ?? '')).replace(/^\((.*)\)$/u, '$1');
  const converted = unit === undefined ? undefined : convert(Number(digits), written, unit);
  let value = converted ?? Number(digits);
  if (unit === undefined || converted === undefined) {
    if (digits !== first || (isInteger && /[.e]/iu.test(digits))) return error(expected);
  } else {
    if (digits === first) rest.shift();
    if (isDuration(unit) && /^m$/iu.test(written) && hasFlag(name, 'strict'))
      return error(`${written} could be minutes or months; write min, or a number of days`);
    if (isInteger && !isDuration(unit) && value > 1) value = Math.round(value);
    if (isInteger && !Number.isInteger(value))
      return error(`is ${value} ${unit}, but must be a whole number of them`);
  }
  if (choices?.includes(value) === false && !Number.isInteger(value)) return error(expected);
  if (value >= row.min && value <= row.max)
    return rest.length === 0 ? { value } : withSurplus(name, value, rest, expected);
  if (value < row.min && row.belowMin !== undefined) return error(row.belowMin);
  // TDengine ignores a plain number that is out of range.
  return hasFlag(name, 'strict') && words.join(' ') !== digits
    ? error(expected)
    : warning(`${range} is allowed, the default ${row.default} stays`);
}

function withSurplus(
  name: ParameterName,
  value: string | number,
  surplus: readonly string[],
  hint: string,
): Reading {
  const what = hasFlag(name, 'secret') ? 'the text after the first word' : `"${surplus.join(' ')}"`;
  return hasFlag(name, 'strict')
    ? error(`${what} is not understood: ${hint}`)
    : { value, ...warning(`${what} is ignored: ${hint}`) };
}
