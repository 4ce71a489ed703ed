/** A parsed command line, with values typed and checked as their options declare. */
import type { OptionSpec, OptionSpecs } from './program.ts';
import { UsageError } from './usage-error.ts';

/** One use of an option. */
export interface Occurrence {
  readonly name: string;
  /** For messages: `--port`. */
  readonly flag: string;
  /** Empty if the option has none. */
  readonly value: string;
}

type Parsed<Spec> = Spec extends { readonly range: unknown }
  ? number
  : Spec extends { readonly choices: readonly (infer Choice)[] }
    ? Choice
    : string;

type Value<Spec> = Spec extends { readonly default: unknown }
  ? Parsed<Spec>
  : Parsed<Spec> | undefined;

/** The options and operands of one command line. */
export class GivenOptions<Options extends OptionSpecs> {
  readonly operands: readonly string[];
  readonly #specs: Options;
  readonly #occurrences: readonly Occurrence[];

  constructor(specs: Options, occurrences: readonly Occurrence[], operands: readonly string[]) {
    this.#specs = specs;
    this.#occurrences = occurrences;
    this.operands = operands;
  }

  has(name: keyof Options): boolean {
    return this.#occurrences.some((one) => one.name === name);
  }

  /** The last value given, else the default. Throws UsageError for a value outside the range or choices. */
  get<Name extends keyof Options>(name: Name): Value<Options[Name]> {
    const spec: OptionSpec = this.#specs[name]!;
    const last = this.#occurrences.findLast((one) => one.name === name);
    return (last === undefined ? spec.default : checked(last, spec)) as Value<Options[Name]>;
  }

  /** Every value of a repeated option, unchecked. */
  all(name: keyof Options): string[] {
    return this.#occurrences.filter((one) => one.name === name).map(({ value }) => value);
  }

  /** Those of `names` that were given, in the order of the command line. */
  inOrder<Name extends keyof Options & string>(...names: Name[]): Name[] {
    return this.#occurrences.flatMap((one) => names.filter((name) => name === one.name));
  }
}

function checked({ flag, value }: Occurrence, { range, choices }: OptionSpec): string | number {
  const wrong = (expected: string): UsageError =>
    new UsageError(`option ${flag}: ${value === '' ? "''" : value} is not ${expected}`);
  if (choices?.includes(value) === false) throw wrong(`one of ${choices.join(', ')}`);
  if (range === undefined) return value;
  const [least, most] = range;
  const number = Number(value);
  if (/^\d+$/.test(value) && number >= least && number <= most) return number;
  throw wrong(`an integer from ${least} to ${most}`);
}
