/**
 * Options of `create database` and `alter database`, with their ranges and error codes. TDengine
 * rejects some invalid values in its client ("client errors": TSC_INVALID_OPERATION with a
 * message), and the others in its server ("server errors": MND_INVALID_DB_OPTION,
 * MND_INVALID_DB_OPTION_KEEP or MND_NO_ENOUGH_DNODES). This file gives the same codes.
 */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  syntaxError,
  updateOf,
  type DbOptions,
  type Precision,
  type SqlDialect,
} from '@tdnode/common';
import type { Option } from '@tdnode/sql';

type NumberOption = Exclude<keyof DbOptions, 'keep' | 'precision' | 'tracksRemovals'>;

interface OptionRule {
  readonly field: NumberOption | 'commitTime';
  readonly min: number;
  readonly max: number;
  /**
   * The option's name in the client error's message. Undefined if a value out of range is a server
   * error (MND_INVALID_DB_OPTION).
   */
  readonly clientName?: string;
  /** Whether `alter database` accepts the option. */
  readonly alter: boolean;
}

/** By the option's name in SQL. */
const rules: Readonly<Record<string, OptionRule>> = {
  replica: { field: 'replica', min: 1, max: 3, clientName: 'replications', alter: true },
  quorum: { field: 'quorum', min: 1, max: 2, clientName: 'quorum', alter: true },
  days: { field: 'days', min: 1, max: 3650, clientName: 'daysPerFile', alter: false },
  cache: { field: 'cache', min: 1, max: 128, clientName: 'cacheBlockSize', alter: false },
  ctime: { field: 'commitTime', min: 30, max: 40_960, clientName: 'commitTime', alter: false },
  fsync: { field: 'fsync', min: 0, max: 180_000, clientName: 'fsyncPeriod', alter: true },
  comp: { field: 'comp', min: 0, max: 2, clientName: 'compression', alter: true },
  wal: { field: 'walLevel', min: 0, max: 2, clientName: 'walLevel', alter: true },
  blocks: { field: 'blocks', min: 3, max: 10_000, alter: true },
  minrows: { field: 'minRows', min: 10, max: 1000, alter: false },
  maxrows: { field: 'maxRows', min: 200, max: 10_000, alter: false },
  update: { field: 'update', min: 0, max: 2, alter: true },
  cachelast: { field: 'cacheLast', min: 0, max: 3, alter: true },
  future: { field: 'future', min: 0, max: 36_500, alter: true },
  vgroups: { field: 'vgroups', min: 0, max: 1024, alter: true },
};

/** The longest retention, in days. */
export const KEEP_MAX = 365_000;
/**
 * The value of `update` with which a row with a duplicate timestamp overwrites only the columns
 * that it names, as in TDengine 3.
 */
const MERGE_UPDATES = 2;
const precisions: readonly Precision[] = ['ms', 'us', 'ns'];

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type Changes = Partial<Mutable<DbOptions>>;

/** What decides the options that a statement omits. */
export interface OptionDefaults {
  /** From taos.cfg. */
  readonly configured: DbOptions;
  readonly dialect: SqlDialect;
}

/**
 * Validates the options of a new database. `dnodes` is the number of dnodes that can host replicas.
 */
export function newOptions(
  defaults: OptionDefaults,
  written: readonly Option[],
  dnodes: number,
): DbOptions {
  const { configured, dialect } = defaults;
  const changes = readOptions(written, false);
  if (dialect !== 2) changes.update ??= MERGE_UPDATES;
  changes.quorum ??= impliedQuorum(changes.replica ?? configured.replica, configured, defaults);
  // A partition cannot be longer than the retention.
  changes.days ??= Math.min(configured.days, (changes.keep ?? configured.keep)[0]);
  const options = changed(configured, changes);
  if (options.minRows > options.maxRows)
    throw invalidOption(`minrows ${options.minRows} is above maxrows ${options.maxRows}`);
  checkKeep(options);
  if (options.replica > dnodes) throw invalidOption(tooFewDnodes(options.replica, dnodes));
  if (options.quorum > options.replica)
    throw invalidOption(`quorum ${options.quorum} with replica ${options.replica}`);
  return options;
}

/**
 * Parses the options of `alter database`, throwing for an unknown option or a value out of range.
 * Returns a function that applies them to the current options and validates the result.
 */
export function changeOptions(
  defaults: OptionDefaults,
  written: readonly Option[],
): (before: DbOptions, dnodes: number) => DbOptions {
  const changes = readOptions(written, true);
  return (before, dnodes) => {
    if (changes.walLevel === 0) delete changes.walLevel;
    if (changes.keep !== undefined)
      changes.keep = [changes.keep[0], changes.keep[0], changes.keep[0]];
    if (changes.replica !== undefined)
      changes.quorum ??= impliedQuorum(changes.replica, before, defaults);
    // Stored duplicates are resolved when they are read, so the stores' `update` must stay.
    const alteredUpdate = changes.update ?? updateOf(before);
    const after = changed(before, { ...changes, update: before.update, alteredUpdate });
    checkKeep(after);
    if (after.quorum > after.replica)
      throw invalidOption(`quorum ${after.quorum} with replica ${after.replica}`);
    if (after.replica > Math.max(dnodes, before.replica)) {
      throw new TaosError(ErrorCode.MND_NO_ENOUGH_DNODES, undefined, {
        detail: tooFewDnodes(after.replica, dnodes),
      });
    }
    return after;
  };
}

/**
 * Returns the quorum of a statement that sets `replica` and no quorum: that of `before`, limited to
 * the replicas. It is raised only for three replicas, where 2 costs no availability.
 */
function impliedQuorum(
  replica: number,
  before: DbOptions,
  { configured, dialect }: OptionDefaults,
): number {
  if (replica < 3) return Math.min(before.quorum, replica);
  return dialect !== 2 ? 2 : Math.max(before.quorum, configured.quorum);
}

function notAlterable({ name, start }: Option): TaosError {
  const names = name === 'days' ? 'duration (days)' : name;
  return syntaxError(
    `${names} is fixed when a database is created: create another, and copy the rows with insert ... select or taosdump`,
    start,
  );
}

function changed(before: DbOptions, changes: Changes): DbOptions {
  const after: Mutable<DbOptions> = { ...before, ...changes };
  if (after.alteredUpdate === after.update) delete after.alteredUpdate;
  if (after.future === 0) delete after.future;
  if (after.vgroups === 0) delete after.vgroups;
  return after;
}

/**
 * If an option is repeated, the last one wins. Client errors take precedence over server errors.
 */
function readOptions(written: readonly Option[], alter: boolean): Changes {
  const changes: Changes = {};
  let serverError: TaosError | undefined;
  for (const option of written) {
    if (option.name === 'keep') {
      changes.keep = readKeep(option);
    } else if (option.name === 'precision' && !alter) {
      changes.precision = readPrecision(option);
    } else {
      const rule = Object.hasOwn(rules, option.name) ? rules[option.name]! : undefined;
      if (alter && rule?.alter === false) throw notAlterable(option);
      if (rule === undefined) throw syntaxError(`unknown option ${option.name}`, option.start);
      const value = int32(option);
      const outside = value < rule.min || value > rule.max;
      if (outside && rule.clientName !== undefined) throw clientRefusal(rule, value);
      if (outside)
        serverError ??= invalidOption(
          `${option.name} ${value}, valid range: [${rule.min}, ${rule.max}]`,
        );
      if (rule.field !== 'commitTime') changes[rule.field] = value;
    }
  }
  if (serverError !== undefined) throw serverError;
  return changes;
}

function clientRefusal(rule: OptionRule, value: number): TaosError {
  const allowed =
    rule.field === 'walLevel' ? ', only 1-2 allowed' : ` valid range: [${rule.min}, ${rule.max}]`;
  return invalidOperation(`invalid db option ${rule.clientName}: ${value}${allowed}`);
}

/** TDengine reads option values as 32-bit integers that wrap around. */
function int32(option: Option): number {
  const literal = option.values[0];
  if (
    literal === undefined ||
    option.values.length > 1 ||
    literal.form !== 'integer' ||
    literal.text.startsWith('-')
  ) {
    throw syntaxError(`${option.name} takes one integer`, option.start);
  }
  return Number(BigInt.asIntN(32, BigInt(literal.text)));
}

function readKeep(option: Option): [number, number, number] {
  const days = option.values.map((literal) => Number(literal.text));
  if (days.length > 3 || days.some((value) => !Number.isInteger(value) || value <= 0)) {
    throw invalidOperation('invalid number of options');
  }
  const [first, second = first, third = second] = days as [number, number?, number?];
  return [first, second, third];
}

/** The three `keep` values must be equal, because there is no tiered storage. */
export function checkKeep({ keep, days }: DbOptions): void {
  const [keep0, keep1, keep2] = keep;
  if (keep0 !== keep1 || keep1 !== keep2 || keep0 < days || keep0 > KEEP_MAX) {
    throw new TaosError(ErrorCode.MND_INVALID_DB_OPTION_KEEP, undefined, {
      detail: `keep ${keep.join(',')} with days ${days}: expected one number between days and ${KEEP_MAX}`,
    });
  }
}

function readPrecision(option: Option): Precision {
  const [literal] = option.values;
  if (literal === undefined || literal.form !== 'string')
    throw syntaxError('precision takes a quoted string', option.start);
  const precision = precisions.find((known) => known === literal.text);
  if (precision === undefined) throw invalidOperation('invalid time precision', literal.text);
  return precision;
}

function tooFewDnodes(replica: number, dnodes: number): string {
  return `replica ${replica} needs as many dnodes, and the cluster has ${dnodes}: create dnode, or choose a lower replica`;
}

function invalidOption(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_DB_OPTION, undefined, { detail });
}
