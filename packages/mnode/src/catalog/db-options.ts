/**
 * Checks the options of `create database` and `alter database` against `DB_OPTIONS`. TDengine
 * rejects some invalid values in its client ("client errors": TSC_INVALID_OPERATION with a
 * message), and the others in its server ("server errors": MND_INVALID_DB_OPTION,
 * MND_INVALID_DB_OPTION_KEEP or MND_NO_ENOUGH_DNODES). This file gives the same codes.
 */
import {
  DB_OPTIONS,
  ErrorCode,
  KEEP_MAX,
  SAFE_QUORUM,
  SAFE_REPLICA,
  TaosError,
  findDbOption,
  invalidOperation,
  readAmount,
  syncsEachWrite,
  syntaxError,
  traitsOf,
  updateOf,
  usualFsync,
  type DbOption,
  type DbOptions,
  type Precision,
  type SeparateDbOption,
  type SqlDialect,
} from '@tdnode/common';
import type { Option } from '@tdnode/sql';
import type { MnodeConfig } from '../config.ts';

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
  readonly config: Pick<
    MnodeConfig,
    'dbDefaults' | 'raisesDefaults' | 'fsyncFollowsWal' | 'cluster'
  >;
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
  const { config, dialect } = defaults;
  const configured = config.dbDefaults;
  const changes = readOptions(written, false);
  // TDengine 2.1 refuses tiers here, which loses nothing.
  if (dialect !== 2 && changes.keep !== undefined) changes.keep = withoutTiers(changes.keep);
  changes.replica ??= defaultReplication(defaults, dnodes).replica;
  if (dialect !== 2) changes.update ??= MERGE_UPDATES;
  if (traitsOf(dialect).acceptsAnyFuture) changes.future ??= findDbOption('future')!.range![1];
  changes.quorum ??= impliedQuorum(changes.replica, configured, defaults);
  changes.fsync ??= impliedFsync(changes.walLevel, configured, defaults);
  // A partition cannot be longer than the retention.
  changes.days ??= Math.min(configured.days, (changes.keep ?? configured.keep)[0]);
  const options = changed(configured, changes);
  checkBlockRows(options);
  checkKeep(options);
  if (options.replica > dnodes) throw invalidOption(tooFewDnodes(options.replica, dnodes));
  if (options.quorum > options.replica)
    throw invalidOption(`quorum ${options.quorum} with replica ${options.replica}`);
  return options;
}

/** The replicas and the quorum of a new database whose statement names neither. */
export function defaultReplication(
  defaults: OptionDefaults,
  dnodes: number,
): Pick<DbOptions, 'replica' | 'quorum'> {
  const { dbDefaults, raisesDefaults } = defaults.config;
  const isRaised = raisesDefaults.replica && dnodes >= SAFE_REPLICA;
  const replica = isRaised ? SAFE_REPLICA : dbDefaults.replica;
  return { replica, quorum: impliedQuorum(replica, dbDefaults, defaults) };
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
    changes.fsync ??= impliedFsync(changes.walLevel, before, defaults);
    if (changes.keep !== undefined) changes.keep = withoutTiers(changes.keep);
    if (changes.replica !== undefined) {
      const isPair = becomesArbitratedPair(before, changed(before, changes), defaults);
      changes.quorum ??= isPair ? 1 : impliedQuorum(changes.replica, before, defaults);
    }
    // Stored duplicates are resolved when they are read, so the stores' `update` must stay.
    const alteredUpdate = changes.update ?? updateOf(before);
    const after = changed(before, { ...changes, update: before.update, alteredUpdate });
    checkBlockRows(after);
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
  { config, dialect }: OptionDefaults,
): number {
  if (replica < SAFE_REPLICA) return Math.min(before.quorum, replica);
  if (dialect !== 2 || config.raisesDefaults.quorum) return SAFE_QUORUM;
  return Math.max(before.quorum, config.dbDefaults.quorum);
}

/**
 * Whether three replicas become two that lose nothing in a failover at `quorum 1`. They had
 * `quorum 2` by default, and with it, two could not go on with one.
 */
function becomesArbitratedPair(
  before: DbOptions,
  after: DbOptions,
  { config }: OptionDefaults,
): boolean {
  const hasArbitrator = config.cluster.arbitrator !== '';
  const losesThird = before.replica === SAFE_REPLICA && after.replica === SAFE_REPLICA - 1;
  return losesThird && hasArbitrator && config.raisesDefaults.quorum && syncsEachWrite(after);
}

/**
 * Returns the `fsync` of a statement that names none. It follows the WAL level, so `wal 2` syncs
 * each write and `wal 1` syncs rarely. A value that someone has chosen stays.
 */
function impliedFsync(
  walLevel: number | undefined,
  before: DbOptions,
  { config }: OptionDefaults,
): number {
  const isChosen = !config.fsyncFollowsWal || before.fsync !== usualFsync(before.walLevel);
  return walLevel === undefined || isChosen ? before.fsync : usualFsync(walLevel);
}

function checkBlockRows({ minRows, maxRows }: DbOptions): void {
  if (minRows > maxRows) throw invalidOption(`minrows ${minRows} is above maxrows ${maxRows}`);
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
  for (const { field, printed } of DB_OPTIONS)
    if (printed === 'if set' && field !== undefined && after[field] === 0) delete after[field];
  return after;
}

/**
 * If an option is repeated, the last one wins. Client errors take precedence over server errors.
 */
function readOptions(written: readonly Option[], alter: boolean): Changes {
  const changes: Changes = {};
  let serverError: TaosError | undefined;
  for (const option of written) {
    const declared = findDbOption(option.name);
    if (declared === undefined) throw syntaxError(`unknown option ${option.name}`, option.start);
    if (alter && declared.isAlterable === false) throw notAlterable(option);
    const value = readValue(declared, option);
    if (typeof value === 'number' && isOutOfRange(declared, value)) {
      if (declared.clientName !== undefined) throw clientRefusal(declared, value);
      serverError ??= serverRefusal(declared, value);
    }
    if (declared.field !== undefined) Object.assign(changes, { [declared.field]: value });
  }
  if (serverError !== undefined) throw serverError;
  return changes;
}

/** Returns the value that a checked statement gives to an option outside `DbOptions`, if any. */
export function separateValue(
  written: readonly Option[],
  name: SeparateDbOption,
): number | undefined {
  const literal = written.findLast((option) => option.name === name)?.values[0];
  return literal && Number(literal.text);
}

function readValue({ syntax, printed }: DbOption, option: Option): DbOptions[keyof DbOptions] {
  if (syntax === 'keep') return readKeep(option);
  if (syntax === 'precision') return readPrecision(option);
  const [literal] = option.values;
  if (syntax === 'size') return readAmount(literal!.text, 'byte');
  if (literal?.form !== 'integer' || literal.text.startsWith('-'))
    throw syntaxError(`${option.name} takes one integer`, option.start);
  const value = BigInt(literal.text);
  // TDengine 2.1 reads its own options as 32-bit integers that wrap around.
  return Number(printed === 'if set' ? value : BigInt.asIntN(32, value));
}

function isOutOfRange({ range }: DbOption, value: number): boolean {
  return range !== undefined && (value < range[0] || value > range[1]);
}

function clientRefusal({ field, clientName, range }: DbOption, value: number): TaosError {
  const allowed =
    field === 'walLevel' ? ', only 1-2 allowed' : ` valid range: [${range!.join(', ')}]`;
  return invalidOperation(`invalid db option ${clientName}: ${value}${allowed}`);
}

function serverRefusal({ name, range, expected }: DbOption, value: number): TaosError {
  if (expected !== undefined) return invalidOption(`${name} ${value}: expected ${expected}`);
  return invalidOption(`${name} ${value}, valid range: [${range!.join(', ')}]`);
}

function readKeep(option: Option): [number, number, number] {
  const days = option.values.map((literal) => Number(literal.text));
  if (days.length > 3 || days.some((value) => !Number.isInteger(value) || value <= 0)) {
    throw invalidOperation('invalid number of options');
  }
  const [first, second = first, third = second] = days as [number, number?, number?];
  return [first, second, third];
}

/** In TDengine the values are the ages at which rows leave each tier of disks, so they expire at the largest. */
function withoutTiers(keep: DbOptions['keep']): DbOptions['keep'] {
  const longest = Math.max(...keep);
  return [longest, longest, longest];
}

/**
 * The three `keep` values must be equal, because there is no tiered storage. TDengine also refuses a
 * `keep` below `days`. That rule is waived for a database with options that TDengine lacks, above all
 * for one that a sender has created: it has `future`, and nobody has chosen its `days`.
 */
export function checkKeep({ keep, days, future, maxSize }: DbOptions): void {
  const [keep0, keep1, keep2] = keep;
  const least = future === undefined && maxSize === undefined ? days : 1;
  if (keep0 !== keep1 || keep1 !== keep2 || keep0 < least || keep0 > KEEP_MAX) {
    throw new TaosError(ErrorCode.MND_INVALID_DB_OPTION_KEEP, undefined, {
      detail: `keep ${keep.join(',')} with days ${days}: expected one number between ${least === days ? 'days' : least} and ${KEEP_MAX}`,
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
