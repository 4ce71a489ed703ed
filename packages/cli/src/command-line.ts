/** Hands a program's declaration to commander, for parsing and for help. */
import { Command, CommanderError, Option } from 'commander';
import { GivenOptions, type Occurrence } from './given-options.ts';
import type { OptionSpec, OptionSpecs, Program } from './program.ts';
import { UsageError } from './usage-error.ts';

const HELP_WIDTH = 110;

/** The text that `--help` prints. */
export function helpText(program: Program): string {
  return commandOf(program, []).helpInformation();
}

/** Parses the arguments after the program name. Throws UsageError. */
export function parseCommandLine<Options extends OptionSpecs>(
  program: Program<Options>,
  words: readonly string[],
): GivenOptions<Options> {
  const occurrences: Occurrence[] = [];
  let operands: string[] = [];
  try {
    operands = operandsOf(program, commandOf(program, occurrences), words);
  } catch (error) {
    const onlyAsks = occurrences.some(({ name }) => name === 'help' || name === 'version');
    if (!(error instanceof UsageError && onlyAsks)) throw error;
  }
  return new GivenOptions(program.options, occurrences, operands);
}

/** A command that appends each option it parses to `occurrences`, and neither prints nor exits. */
function commandOf(program: Program, occurrences: Occurrence[]): Command {
  const command = new Command(program.name)
    .usage((program.usage ?? ['[options]']).join(`\n       ${program.name} `))
    .description(program.description ?? '')
    .helpOption(false)
    .configureHelp({ helpWidth: HELP_WIDTH })
    .configureOutput({ outputError: () => {} })
    .exitOverride();
  for (const [name, spec] of Object.entries(program.options)) {
    if (spec.section !== undefined) command.optionsGroup(`${spec.section}:`);
    for (const flags of [spec.flags, ...(spec.aliases ?? [])]) {
      const option = optionOf(flags, spec).hideHelp(flags !== spec.flags);
      const flag = [option.short, option.long].filter((one) => one !== undefined).join('/');
      command.addOption(option).on(`option:${option.name()}`, (text?: string | null) => {
        const value = text ?? '';
        occurrences.push({ name: spec.standsFor?.(value) ?? name, flag, value });
      });
    }
  }
  return command;
}

function optionOf(flags: string, spec: OptionSpec): Option {
  const choices = spec.choices === undefined ? '' : `: ${spec.choices.join(', ')}`;
  const otherwise = spec.default === undefined ? '' : ` (default: ${spec.default})`;
  const help = spec.help + choices + otherwise;
  const longWithOneDash = /^-\w{2,}/.exec(flags)?.[0];
  if (longWithOneDash === undefined) return new Option(flags, help);
  // commander matches such a flag, but its notation cannot declare one.
  return Object.assign(new Option(`-${flags}`, help), { flags, long: longWithOneDash });
}

/** Parses the options, and returns the other arguments. */
function operandsOf(program: Program, command: Command, words: readonly string[]): string[] {
  const wrong = (text: string): UsageError =>
    new UsageError(`${text}; ${program.name} --help lists the options`);
  let rest: string[];
  try {
    const { operands, unknown } = command.parseOptions([...words]);
    rest = [...operands, ...unknown];
  } catch (error) {
    if (error instanceof CommanderError && error.code === 'commander.optionMissingArgument')
      throw wrong(`option ${words.at(-1)} needs a value`);
    throw error;
  }
  return rest.map((word) => {
    if (!/^-./su.test(word)) {
      if (program.takesOperands === true) return word;
      throw wrong(`unexpected argument ${word}`);
    }
    const flag = word.split('=', 1)[0]!; // the value may be a password
    const isSwitch =
      flag !== word && command.options.some((one) => one.long === flag && one.isBoolean());
    if (!isSwitch) throw wrong(`unknown option ${flag}`);
    if (program.takesOperands !== true) throw wrong(`option ${flag} takes no value`);
    command.parseOptions([flag]);
    return word.slice(flag.length + 1);
  });
}
