/**
 * Parses taos.cfg, without any I/O. A line is `name value…`; names are case-insensitive, `#` starts
 * a comment, and `@…@` quotes a value with spaces.
 *
 * Every problem is reported with its file, line, name, value unless secret, and what is allowed:
 * - An unknown name is a warning that suggests the nearest name.
 * - A value out of range is a warning, and the line is ignored (as in TDengine 2.1.2).
 * - A value of the wrong type is an error, and the server refuses to start.
 *
 * If a name is repeated, the last valid line wins. The exceptions are `dataDir`, whose lines are
 * also returned as a list, and `alertTarget`, whose lines accumulate.
 */
import { TextEncodingError, decodeText, hasInvalidBytes } from '../text/decode.ts';
import { isTargetName, withAlertTarget } from './alert-targets.ts';
import type { HostDefaults } from './host.ts';
import { nearestName } from './nearest-name.ts';
import type { Config, NumberParameter, Parameter, ParameterName } from './parameters.ts';
import { hasFlag, parameterNames, parameters } from './parameters.ts';

/** A warning or error about one line. */
export interface ConfigProblem {
  readonly level: 'warning' | 'error';
  readonly file: string;
  /** 1-based. */
  readonly line: number;
  readonly name: string;
  /** Empty if it might be a secret. */
  readonly value: string;
  /** Says what is wrong, what is allowed and what the consequence is. */
  readonly text: string;
}

/** One line `dataDir <folder> [<level> [<primary>]]`. */
export interface DataDirLine {
  readonly file: string;
  readonly line: number;
  readonly folder: string;
  /**
   * Whether the line marks this folder as the primary one, which holds the metadata. Undefined if
   * the line has no `<primary>` word.
   */
  readonly isPrimary: boolean | undefined;
}

/** The result of parsing taos.cfg. */
export interface LoadedConfig {
  readonly config: Config;
  readonly problems: readonly ConfigProblem[];
  /** Parameters that the file set validly. */
  readonly set: ReadonlySet<ParameterName>;
  readonly dataDirs: readonly DataDirLine[];
}

type Values = { -readonly [N in ParameterName]: string | number };

const byLowerName = new Map(parameterNames.map((name) => [name.toLowerCase(), name]));
// `doorThreads` is the former name of `httpWorkers`.
byLowerName.set('doorthreads', 'httpWorkers');

/** Parses taos.cfg, given as text or as the file's bytes; `fileName` goes into the problems. */
export function parseConfig(
  source: string | Uint8Array,
  fileName: string,
  host: HostDefaults,
): LoadedConfig {
  const values = tableDefaults();
  const problems: ConfigProblem[] = [];
  const set = new Set<ParameterName>();
  const dataDirs: DataDirLine[] = [];
  let text = '';
  try {
    text = typeof source === 'string' ? source : decodeConfig(source);
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error;
    const finding = { level: 'error', text: `${error.message}; save the file as UTF-8` } as const;
    problems.push({ file: fileName, line: 1, name: 'charset', value: '', ...finding });
  }
  for (const [index, content] of text.split(/(?<!\r)\r*\n|\r/).entries()) {
    const tokens = tokensOf(content);
    const [name, ...rest] = tokens;
    if (name === undefined) continue;
    const known = byLowerName.get(name.toLowerCase());
    const problem = known === undefined ? unknownName(name) : readLine(values, known, rest);
    const value = rest[0] ?? '';
    if (problem === undefined) set.add(known!);
    else
      problems.push({
        file: fileName,
        line: index + 1,
        ...quotable(name, known, value),
        ...problem,
      });
    if (problem === undefined && known === 'dataDir') {
      const isPrimary =
        rest[2] === undefined ? undefined : rest[2] === '1' || rest[2] === 'primary';
      dataDirs.push({ file: fileName, line: index + 1, folder: value, isPrimary });
    }
  }
  return { config: withDerivedDefaults(values, host), problems, set, dataDirs };
}

/** The configuration of an empty file with some values replaced: for tests and tools. */
export function defaultConfig(overrides: Partial<Config> = {}, host?: HostDefaults): Config {
  const values = tableDefaults();
  Object.assign(values, overrides);
  return withDerivedDefaults(
    values,
    host ?? { fqdn: 'localhost', timezone: 'UTC', locale: 'C.UTF-8' },
  );
}

/** Formats a problem for the log, which shows the level separately. */
export function describeProblem(problem: ConfigProblem): string {
  const { file, line, name, value, text } = problem;
  return `${file}:${line}: ${name}${value === '' ? '' : ` ${value}`}: ${text}`;
}

/** Formats a problem for the terminal, with its level. */
export function formatProblem(problem: ConfigProblem): string {
  return `${problem.level}: ${describeProblem(problem)}`;
}

/**
 * Decodes the file. If it is not UTF-8 outside its comments, its own `charset` line names the
 * encoding.
 */
function decodeConfig(bytes: Uint8Array): string {
  const text = decodeText(bytes, { marksInvalid: true });
  const lines = text.split(/[\r\n]/).map(tokensOf);
  if (!lines.flat().some(hasInvalidBytes)) return text;
  const charset = lines.findLast(([name]) => name?.toLowerCase() === 'charset')?.[1];
  return charset === undefined
    ? text
    : decodeText(bytes, { encoding: charset, marksInvalid: true });
}

/** Splits a line at white space. `#` starts a comment, and `@…@` is one token. */
function tokensOf(line: string): string[] {
  const tokens: string[] = [];
  const pattern = /@([^@]*)@|#.*|[^\s#@][^\s#]*/gu;
  for (const match of line.matchAll(pattern)) {
    if (match[0].startsWith('#')) break;
    tokens.push(match[1] ?? match[0]);
  }
  return tokens;
}

type Finding = Pick<ConfigProblem, 'level' | 'text'>;

/**
 * The parts of a faulty line that a message may quote. A value is quoted only if its parameter is
 * known not to be secret. An unknown name may include a secret too, after `=` or as a line that was
 * wrapped, so it is cut after its first letters unless it resembles a parameter.
 */
function quotable(
  name: string,
  known: ParameterName | undefined,
  value: string,
): Pick<ConfigProblem, 'name' | 'value'> {
  if (known !== undefined) {
    // An alert target begins with its name, unless the URL is misplaced.
    const isPublic = known === 'alertTarget' ? isTargetName(value) : !hasFlag(known, 'secret');
    return { name, value: isPublic ? value : '' };
  }
  const word = keyOf(name);
  const isMistyped = nearestName(word, parameterNames) !== undefined;
  const shown = isMistyped ? word : /^[\p{L}_]{0,32}/u.exec(word)![0];
  return { name: shown === name ? name : `${shown}…`, value: '' };
}

/** The part of `name=value` or `name:value` before the separator. */
function keyOf(token: string): string {
  return token.split(/[=:]/u, 1)[0]!;
}

function unknownName(name: string): Finding {
  const nearest = nearestName(keyOf(name), parameterNames);
  const hint = nearest === undefined ? '' : `; did you mean ${nearest}?`;
  return { level: 'warning', text: `unknown parameter, the line is ignored${hint}` };
}

/** Applies the words after a parameter's name, or returns the problem. */
function readLine(
  values: Values,
  name: ParameterName,
  words: readonly string[],
): Finding | undefined {
  if (name !== 'alertTarget') return readValue(values, name, words[0] ?? '');
  const outcome = withAlertTarget(String(values.alertTarget), words);
  if ('problem' in outcome) return { level: 'error', text: outcome.problem };
  values.alertTarget = outcome.alertTarget;
  return undefined;
}

/** Validates and stores a value, or returns the problem. */
function readValue(values: Values, name: ParameterName, value: string): Finding | undefined {
  const row: Parameter = parameters[name];
  if (hasFlag(name, 'fixed')) {
    return {
      level: 'warning',
      text: 'is fixed at build time and cannot be set, the line is ignored',
    };
  }
  if (value === '') return { level: 'warning', text: 'no value, the line is ignored' };
  if (hasInvalidBytes(value) && !hasFlag(name, 'unused')) {
    const text =
      'is not valid UTF-8; save the file as UTF-8, or name its encoding in a line such as "charset GBK"';
    return { level: 'error', text };
  }
  if (row.kind === 'number') return readNumber(values, name, row, value);
  if (row.choices !== undefined) {
    if (!row.choices.includes(value.toLowerCase()))
      return { level: 'error', text: `expected ${row.choices.join(' or ')}` };
    values[name] = value.toLowerCase();
    return undefined;
  }
  if (Buffer.byteLength(value) > row.maxLength) {
    const shown = row.default === '' ? 'the default' : `the default ${row.default}`;
    return { level: 'warning', text: `at most ${row.maxLength} bytes are allowed, ${shown} stays` };
  }
  if (name === 'timezone' && !isZone(value)) {
    return { level: 'error', text: 'neither an IANA zone (Asia/Shanghai) nor of the form UTC-8' };
  }
  values[name] = value;
  return undefined;
}

function readNumber(
  values: Values,
  name: ParameterName,
  row: NumberParameter,
  value: string,
): Finding | undefined {
  const pattern = row.type === 'float' ? /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/iu : /^[+-]?\d+$/u;
  const range = `${row.min} to ${row.max}`;
  if (!pattern.test(value)) {
    const what = row.type === 'float' ? 'a number' : 'an integer';
    return { level: 'error', text: `expected ${what} from ${range}` };
  }
  const number = Number(value);
  if (number < row.min || number > row.max) {
    const text = `${range} is allowed, the default ${row.default} stays`;
    return { level: 'warning', text };
  }
  values[name] = number;
  return undefined;
}

/**
 * Whether the name is an IANA zone that the runtime knows, or `UTC` or `GMT` with an optional POSIX
 * offset.
 */
function isZone(name: string): boolean {
  if (/^(UTC|GMT)([+-]\d{1,2}(:?[0-5]\d)?)?$/iu.test(name)) return true;
  try {
    Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false; // RangeError for an unknown zone
  }
}

function tableDefaults(): Values {
  const entries = parameterNames.map((name) => [name, parameters[name].default]);
  return Object.fromEntries(entries) as Values;
}

/**
 * Fills in the defaults that depend on the host or on other parameters, and adds the port to
 * `firstEp` and `secondEp` if they have none.
 */
function withDerivedDefaults(values: Values, host: HostDefaults): Config {
  values.fqdn ||= host.fqdn;
  values.timezone ||= host.timezone;
  values.locale ||= host.locale;
  values.charset ||= charsetOf(String(values.locale));
  const ownEndPoint = `${values.fqdn}:${values.serverPort}`;
  values.firstEp = endPoint(String(values.firstEp), values.serverPort) || ownEndPoint;
  values.secondEp = endPoint(String(values.secondEp), values.serverPort) || ownEndPoint;
  return values as Config; // each value was validated against its parameter
}

function charsetOf(locale: string): string {
  const name = locale.split('.')[1] ?? 'UTF-8';
  return /^utf-?8$/iu.test(name) ? 'UTF-8' : name;
}

/** Appends `port` to a bare host name. */
function endPoint(text: string, port: string | number): string {
  return text === '' || text.includes(':') ? text : `${text}:${port}`;
}
