/**
 * Parses taos.cfg, without any I/O. Names are case-insensitive; line.ts has the syntax of a line.
 *
 * Every problem is reported with its file, line, name, value unless secret, and what is allowed:
 * - An unknown name is a warning that suggests the nearest name. removed-parameters.ts has exceptions.
 * - A value out of range is a warning, and the line is ignored (as in TDengine 2.1.2), unless its
 *   row has `belowMin`.
 * - A value of the wrong type is an error, and the server refuses to start.
 * - A value that fails its row's `check` has the level that the check gives.
 * - Surplus words are an error for a `strict` parameter, and otherwise a warning.
 *
 * If a name is repeated, the last valid line wins. The exceptions are `dataDir`, whose lines are
 * also returned as a list, and remotes (remotes.ts), whose lines accumulate.
 */
import { TextEncodingError, decodeLossily } from '../text/decode.ts';
import { usualFsync } from '../types/db-options.ts';
import { COMPATIBLE_DEFAULTS, compatibilityOf } from './compatibility.ts';
import type { HostDefaults } from './host.ts';
import { splitLine, splitPlainLine, type ConfigLine } from './line.ts';
import { nearestName } from './nearest-name.ts';
import type { Config, ParameterName } from './parameters.ts';
import { hasFlag, parameterNames, parameters } from './parameters.ts';
import { readValue, type Reading } from './read-value.ts';
import { isRemoteName, isRemoteParameter } from './remotes.ts';
import { findingOfRemoved } from './removed-parameters.ts';
import type { Finding } from './table/row.ts';

/** A warning or error about one line. */
export interface ConfigProblem extends Finding {
  readonly file: string;
  /** 1-based. */
  readonly line: number;
  readonly name: string;
  /** Empty if it might be a secret. */
  readonly value: string;
}

/** A line that was accepted, with its parameter's value after it. */
export interface ConfigEntry {
  readonly line: number;
  readonly name: ParameterName;
  readonly value: string | number;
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
  /** The folder that 0.2.0 used, if it misread this line because of `=` or quotes. */
  readonly formerFolder?: string;
}

/** The result of parsing taos.cfg. */
export interface LoadedConfig {
  readonly config: Config;
  readonly problems: readonly ConfigProblem[];
  /** Parameters that the file set validly. */
  readonly set: ReadonlySet<ParameterName>;
  readonly entries: readonly ConfigEntry[];
  readonly dataDirs: readonly DataDirLine[];
}

type Values = { -readonly [N in ParameterName]: string | number };

const byLowerName = new Map(parameterNames.map((name) => [name.toLowerCase(), name]));

const adaptiveNames = parameterNames.filter((name) => hasFlag(name, 'adaptive'));

/** Parses taos.cfg, given as text or as the file's bytes; `fileName` goes into the problems. */
export function parseConfig(
  source: string | Uint8Array,
  fileName: string,
  host: HostDefaults,
): LoadedConfig {
  const values = tableDefaults();
  const problems: ConfigProblem[] = [];
  const entries: ConfigEntry[] = [];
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
    const line = splitLine(content);
    if (line === undefined) continue;
    const place = { file: fileName, line: index + 1 };
    const name = byLowerName.get(line.name.toLowerCase());
    const { value, finding } =
      name === undefined ? unknownName(line) : readValue(name, line, values[name]);
    if (finding !== undefined) problems.push({ ...place, ...quotable(line, name), ...finding });
    if (name === undefined || value === undefined) continue;
    values[name] = value;
    entries.push({ line: place.line, name, value });
    if (name === 'dataDir') dataDirs.push({ ...place, ...dataDirOf(line, content) });
  }
  const set = new Set(entries.map(({ name }) => name));
  return { config: withDerivedDefaults(values, set, host), problems, set, entries, dataDirs };
}

/** The configuration of an empty file with some values replaced: for tests and tools. */
export function defaultConfig(overrides: Partial<Config> = {}, host?: HostDefaults): Config {
  const values = tableDefaults();
  Object.assign(values, overrides);
  return withDerivedDefaults(
    values,
    new Set(Object.keys(overrides)),
    host ?? { fqdn: 'localhost', timezone: 'UTC', locale: 'C.UTF-8' },
  );
}

/**
 * Changes a configuration as further lines of its file would, so the defaults that depend on the
 * new values follow them. `set` has the parameters whose values in `config` were chosen.
 */
export function overriddenConfig(
  config: Config,
  set: ReadonlySet<ParameterName>,
  overrides: Partial<Config>,
): Config {
  const values = { ...config, ...overrides };
  const chosen = new Set([...set, ...Object.keys(overrides)]);
  deriveFromOthers(values, chosen);
  return { ...values, unset: unsetNames(chosen) };
}

/** Formats a problem for the log, which shows the level separately. */
export function describeProblem(problem: ConfigProblem): string {
  const { file, line, name, value, text } = problem;
  return `${file}:${line}: ${name}${value === '' ? '' : ` ${value}`}: ${text}`;
}

/** Formats a problem for the terminal, as an error only if it prevents a start. */
export function formatProblem(problem: ConfigProblem): string {
  return `${problem.level === 'error' ? 'error' : 'warning'}: ${describeProblem(problem)}`;
}

/**
 * Decodes the file. If it is not UTF-8 outside its comments, its byte order mark or its own `charset`
 * line names the encoding. Invalid bytes become U+FFFD, which `readValue` refuses.
 */
function decodeConfig(bytes: Uint8Array): string {
  const text = new TextDecoder().decode(bytes);
  const lines = text.split(/[\r\n]/).flatMap((line) => splitLine(line) ?? []);
  if (!lines.some(({ name, words }) => /[\0\ufffd]/.test(name + words.join()))) return text;
  const charset = lines.findLast(({ name }) => name.toLowerCase() === 'charset')?.words[0];
  return decodeLossily(bytes, charset);
}

function dataDirOf(
  { name, words }: ConfigLine,
  content: string,
): Omit<DataDirLine, 'file' | 'line'> {
  const [folder = '', , flag] = words;
  const plain = splitPlainLine(content)!;
  const formerFolder = plain.name === name ? plain.words[0]! : parameters.dataDir.default;
  return {
    folder,
    isPrimary: flag === undefined ? undefined : flag !== '0',
    ...(formerFolder !== folder && { formerFolder }),
  };
}

/**
 * The parts of a faulty line that a message may quote. A value is quoted only if its parameter is
 * known not to be secret. An unknown name may include a secret too, after `:` or as a line that was
 * wrapped, so it is cut after its first letters unless it resembles a parameter.
 */
function quotable(
  { name, words }: ConfigLine,
  known: ParameterName | undefined,
): Pick<ConfigProblem, 'name' | 'value'> {
  const [first = ''] = words;
  // A remote begins with its name, unless the URL is misplaced.
  if (known !== undefined && isRemoteParameter(known))
    return { name, value: isRemoteName(first) ? first : '' };
  if (known !== undefined) return { name, value: hasFlag(known, 'secret') ? '' : words.join(' ') };
  const word = keyOf(name);
  const isMistyped = nearestName(word, parameterNames) !== undefined;
  const shown = isMistyped ? word : /^[\p{L}_]{0,32}/u.exec(word)![0];
  return { name: shown === name ? name : `${shown}…`, value: '' };
}

/** The part of `name=value` or `name:value` before the separator. */
function keyOf(token: string): string {
  return token.split(/[=:]/u, 1)[0]!;
}

function unknownName(line: ConfigLine): Reading {
  const finding = findingOfRemoved(line);
  if (finding !== undefined) return { finding };
  const nearest = nearestName(keyOf(line.name), parameterNames);
  const hint = nearest === undefined ? '' : `; did you mean ${nearest}?`;
  return { finding: { level: 'warning', text: `unknown parameter, the line is ignored${hint}` } };
}

function tableDefaults(): Values {
  const entries = parameterNames.map((name) => [name, parameters[name].default]);
  return Object.fromEntries(entries) as Values;
}

/**
 * Fills in the defaults that depend on the host or on other parameters, and adds the port to
 * `firstEp` and `secondEp` if they have none.
 */
function withDerivedDefaults(values: Values, set: ReadonlySet<string>, host: HostDefaults): Config {
  deriveFromOthers(values, set);
  values.fqdn ||= host.fqdn;
  values.timezone ||= host.timezone;
  values.locale ||= host.locale;
  values.charset ||= charsetOf(String(values.locale));
  const ownEndPoint = `${values.fqdn}:${values.serverPort}`;
  values.firstEp = endPoint(String(values.firstEp), values.serverPort) || ownEndPoint;
  values.secondEp = endPoint(String(values.secondEp), values.serverPort) || ownEndPoint;
  return { ...values, unset: unsetNames(set) } as Config; // each value was validated against its parameter
}

function unsetNames(set: ReadonlySet<string>): readonly ParameterName[] {
  return adaptiveNames.filter((name) => !set.has(name));
}

function deriveFromOthers(values: Values, set: ReadonlySet<string>): void {
  for (const name of unsetNames(set)) values[name] = parameters[name].default;
  const compatibility = compatibilityOf(values.compatibleWith);
  for (const name of COMPATIBLE_DEFAULTS) if (!set.has(name)) values[name] = compatibility[name];
  if (compatibility.fsyncFollowsWal && !set.has('fsync'))
    values.fsync = usualFsync(Number(values.walLevel));
  if (set.has('restfulRowLimit') && !set.has('restfulDriverRowLimit'))
    values.restfulDriverRowLimit = values.restfulRowLimit;
}

function charsetOf(locale: string): string {
  const name = locale.split('.')[1] ?? 'UTF-8';
  return /^utf-?8$/iu.test(name) ? 'UTF-8' : name;
}

/** Appends `port` to a bare host name. */
function endPoint(text: string, port: string | number): string {
  return text === '' || text.includes(':') ? text : `${text}:${port}`;
}
