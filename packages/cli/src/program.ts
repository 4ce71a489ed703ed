/** The declaration of a program's command line, from which both parsing and help come. */

/** One option. */
export interface OptionSpec {
  /** In commander's notation: `-r, --raw-time`, `-h, --host <host>`, `-p [optional]`; also `-qt <n>`, with one dash. */
  readonly flags: string;
  /** The default and the choices are appended to this text. */
  readonly help: string;
  /** Begins a section of the help with this option. */
  readonly section?: string;
  /** Other spellings, in the notation of `flags`; the help omits them. */
  readonly aliases?: readonly string[];
  readonly default?: string | number;
  /** The value is an integer between these limits, inclusive. */
  readonly range?: readonly [least: number, most: number];
  readonly choices?: readonly string[];
  /**
   * Returns the name of the option that a value belongs to, for flags whose meaning depends on the
   * value.
   */
  readonly standsFor?: (value: string) => string;
}

/** A program's options by name. Those named `help` and `version` take precedence over syntax errors. */
export type OptionSpecs = Readonly<Record<string, OptionSpec>>;

/** A program's command line. */
export interface Program<Options extends OptionSpecs = OptionSpecs> {
  readonly name: string;
  /** The forms of the command, without the program's name; the default is `[options]`. */
  readonly usage?: readonly string[];
  readonly description?: string;
  /** Whether arguments other than options are allowed. `--switch=text` then means `--switch text`. */
  readonly takesOperands?: boolean;
  readonly options: Options;
}
