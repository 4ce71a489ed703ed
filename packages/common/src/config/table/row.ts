/** The row types of the parameter table, and their constructors. */
import type { Unit } from '../units.ts';

/** What is wrong with a setting. */
export interface Finding {
  /**
   * - `warning`: the server works, though perhaps not as intended.
   * - `fault`: a feature cannot work. `--check-config` fails, but a start only warns, so that a server
   *   that does without the feature survives an upgrade.
   * - `error`: the server does not start.
   */
  readonly level: 'warning' | 'fault' | 'error';
  /** Says what is wrong, what is allowed and what the consequence is. */
  readonly text: string;
}

/** Validates the value of a string parameter. */
type Check = (value: string) => Finding | undefined;

/** The integer widths of TDengine 2.1.2, a float, or a version such as 3 or 3.3. */
export type NumberType = 'int8' | 'int16' | 'uint16' | 'int32' | 'float' | 'version';

/** A numeric parameter. `min` and `max` are inclusive. */
export interface NumberParameter {
  readonly kind: 'number';
  readonly type: NumberType;
  readonly default: number;
  readonly min: number;
  readonly max: number;
  /** If present, the allowed values. */
  readonly choices?: readonly number[];
  /** If present, a value below `min` is an error with this text, instead of being ignored. */
  readonly belowMin?: string;
  /** Declaring it lets taos.cfg give the value in any unit of the same kind. */
  readonly unit: Unit | undefined;
  readonly flags: string;
  readonly meaning: string;
}

/** A string parameter, 1 to `maxLength` bytes long if it is set. */
export interface TextParameter {
  readonly kind: 'text';
  readonly type: 'string' | 'folder';
  readonly default: string;
  readonly maxLength: number;
  /** If present, the allowed values; case is ignored. */
  readonly choices?: readonly string[];
  readonly check?: Check;
  readonly unit?: undefined;
  readonly flags: string;
  readonly meaning: string;
}

/** One row of the table. */
export type Parameter = NumberParameter | TextParameter;

type NumberRow = (
  defaultValue: number,
  min: number,
  max: number,
  flags: string,
  meaning: string,
  unit?: Unit,
) => NumberParameter;

function numberRow(type: NumberType): NumberRow {
  return (defaultValue, min, max, flags, meaning, unit) => ({
    kind: 'number',
    type,
    default: defaultValue,
    min,
    max,
    unit,
    flags,
    meaning,
  });
}

/** Declares an 8-bit integer parameter from its default, min, max, flags, description and unit. */
export const int8 = numberRow('int8');
/** Like `int8`, for a 16-bit integer. */
export const int16 = numberRow('int16');
/** Like `int8`, for an unsigned 16-bit integer. */
export const uint16 = numberRow('uint16');
/** Like `int8`, for a 32-bit integer. */
export const int32 = numberRow('int32');
/** Like `int8`, for a floating-point number. */
export const float = numberRow('float');

/** Declares a parameter whose value is one of the ascending `choices`. The first is the default. */
export function version(
  choices: readonly [number, ...number[]],
  flags: string,
  meaning: string,
): NumberParameter {
  const [first] = choices;
  return { ...numberRow('version')(first, first, Math.max(...choices), flags, meaning), choices };
}

/** Declares a string parameter from its default, maximum length, flags and description. */
export function text(
  defaultValue: string,
  maxLength: number,
  flags: string,
  meaning: string,
  type: 'string' | 'folder' = 'string',
): TextParameter {
  return { kind: 'text', type, default: defaultValue, maxLength, flags, meaning };
}

/**
 * Declares a parameter whose value is one of the lower-case `choices`. The first is the default.
 */
export function choice(
  choices: readonly [string, ...string[]],
  flags: string,
  meaning: string,
): TextParameter {
  const longest = Math.max(...choices.map((word) => word.length));
  return { ...text(choices[0], longest, flags, meaning), choices };
}

/** Declares a string parameter that is empty by default, and whose value must pass `check`. */
export function checked(
  check: Check,
  maxLength: number,
  flags: string,
  meaning: string,
): TextParameter {
  return { ...text('', maxLength, flags, meaning), check };
}
