/**
 * Data-driven tests: a script of commands and their expected output.
 *
 *   # a comment
 *   append 1 abc key=value
 *   more input, up to the line of dashes
 *   ----
 *   the expected output, up to an empty line
 *
 * A test compares the result of `runScript` with the script's own file, by `toMatchFileSnapshot`.
 * `vitest -u` then rewrites the file, so that a change of behaviour can be reviewed as a diff.
 */

/** One command of a script. */
export interface ScriptCommand {
  /** The first word. */
  readonly name: string;
  /** The other words that have no `=`. */
  readonly words: readonly string[];
  /** The `key=value` words. */
  readonly options: ReadonlyMap<string, string>;
  /** Lines between the command and `----`. */
  readonly input: string;
  /** The expected output, without the final newline. */
  readonly expected: string;
  /** Line number of the command, from 1. */
  readonly line: number;
}

type RunCommand = (command: ScriptCommand) => string | Promise<string>;

/**
 * Runs the commands in order, and returns the script with each expected output replaced by the
 * actual one. A thrown error becomes the output `error: <text>`.
 */
export async function runScript(text: string, run: RunCommand): Promise<string> {
  const lines = text.split('\n');
  const out: string[] = [];
  let from = 0;
  for (const command of parseScript(text)) {
    const dashes = lines.indexOf('----', command.line - 1);
    out.push(...lines.slice(from, dashes + 1));
    const output = await outputOf(command, run);
    if (output !== '') out.push(output);
    from = dashes + 1 + (command.expected === '' ? 0 : command.expected.split('\n').length);
  }
  out.push(...lines.slice(from));
  return out.join('\n');
}

async function outputOf(command: ScriptCommand, run: RunCommand): Promise<string> {
  try {
    return (await run(command)).trimEnd();
  } catch (error) {
    return `error: ${error instanceof Error ? error.message : String(error)}`;
  }
}

/** Splits a script into its commands. Throws if a command has no `----`. */
function parseScript(text: string): ScriptCommand[] {
  const lines = text.split('\n');
  const commands: ScriptCommand[] = [];
  let at = 0;
  while (at < lines.length) {
    const commandLine = lines[at]!;
    if (commandLine.trim() === '' || commandLine.startsWith('#')) {
      at++;
      continue;
    }
    const dashes = lines.indexOf('----', at);
    if (dashes < 0) throw new Error(`line ${at + 1}: '${commandLine}' has no ----`);
    let end = dashes + 1;
    while (end < lines.length && lines[end] !== '') end++;
    commands.push(
      parseCommand(commandLine, at + 1, {
        input: lines.slice(at + 1, dashes).join('\n'),
        expected: lines.slice(dashes + 1, end).join('\n'),
      }),
    );
    at = end;
  }
  return commands;
}

function parseCommand(
  commandLine: string,
  line: number,
  body: { readonly input: string; readonly expected: string },
): ScriptCommand {
  const [name, ...rest] = commandLine.trim().split(/\s+/);
  const words: string[] = [];
  const options = new Map<string, string>();
  for (const word of rest) {
    const equals = word.indexOf('=');
    if (equals > 0) options.set(word.slice(0, equals), word.slice(equals + 1));
    else words.push(word);
  }
  return { name: name!, words, options, line, ...body };
}
