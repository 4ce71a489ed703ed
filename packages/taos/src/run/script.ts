/**
 * Runs statements from a text stream: files given to `source` and `-f`, and piped standard input.
 */
import { TextEncodingError, decodeTextStream } from '@tdnode/common';
import { masked } from '@tdnode/sql';
import { fromDump, isDumpedStatement, withoutKeepTiers } from '../statement/dumped-text.ts';
import { LineJoiner } from '../statement/line-joiner.ts';
import type { Screen } from './screen.ts';

/**
 * How a statement or script ended. `interrupted` means that the user cancelled it, and the
 * remaining statements are skipped.
 */
export type Outcome = 'ok' | 'failed' | 'interrupted' | 'quit';

/** The shell's prompt. */
export const PROMPT = 'taos> ';

const RENAMED_DUMP = String.raw`statements with \xNN in the form of TDengine's taosdump are unescaped; to unescape all, load the dump under its own file names`;

/** How a script is run. */
export interface ScriptOptions {
  readonly screen: Screen;
  /** Stop at the first failure. */
  readonly isStrict: boolean;
  /** Print each statement after a prompt, as if it had been typed. */
  readonly isEchoed: boolean;
  /** The source's name for messages; undefined for text from the command line. */
  readonly file: string | undefined;
  /** Its strings have the escapes of TDengine's taosdump. */
  readonly isDump?: boolean;
  readonly encoding?: string | undefined;
}

/** Runs one statement. */
export interface Runner {
  run(statement: string): Promise<Outcome>;
}

/** Decodes a script and runs it. It ends before the first chunk that is not in the expected encoding. */
export async function runEncodedScript(
  open: () => AsyncIterable<Uint8Array>,
  runner: Runner,
  options: ScriptOptions,
): Promise<Outcome> {
  const { screen, file, encoding } = options;
  try {
    return await runScript(decodeTextStream(open(), encoding), runner, options);
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error;
    const remedy =
      "save the script as UTF-8, or name its encoding: taos --encoding gbk, or source <file> with (encoding='gbk')";
    screen.warn(`ERROR: ${file}: ${error.message}; ${remedy}\n`);
    return 'failed';
  }
}

/**
 * Runs all statements of a text. Returns `failed` if any failed and `interrupted` if the user
 * cancelled. Memory use is bounded by the longest statement.
 */
export async function runScript(
  text: AsyncIterable<string>,
  runner: Runner,
  options: ScriptOptions,
): Promise<Outcome> {
  const { screen, file, encoding } = options;
  const joiner = new LineJoiner('file');
  let worst: Outcome = 'ok';
  let lineNumber = 0;
  const note = (message: string): void =>
    screen.warn(`NOTE: line ${lineNumber} of ${file}: ${message}\n`);
  let hasDumped = false;
  const toSql = (statement: string): string => {
    if (options.isDump === true) return fromDump(withoutKeepTiers(statement, note), encoding);
    if (file === undefined || !isDumpedStatement(statement)) return statement;
    if (!hasDumped) note(RENAMED_DUMP);
    hasDumped = true;
    return fromDump(statement, encoding);
  };
  const runAll = async (statements: readonly string[]): Promise<boolean> => {
    for (const statement of statements) {
      if (options.isEchoed) await screen.write(`${PROMPT}${statement.trim()};\n`);
      const outcome = await runner.run(toSql(statement));
      if (outcome === 'failed' && options.isDump === true)
        screen.warn(`          at line ${lineNumber} of ${file}\n`);
      if (outcome !== 'ok' && outcome !== 'quit') worst = outcome;
      if (outcome === 'quit' || outcome === 'interrupted') return false;
      if (outcome === 'failed' && options.isStrict) return false;
    }
    return true;
  };
  for await (const line of linesOf(text)) {
    lineNumber++;
    if (!(await runAll(joiner.add(line)))) return worst;
  }
  await runAll(joiner.finish());
  return worst;
}

/** Splits text into lines at LF or CRLF, or at CR if the first line ends with that. */
export async function* linesOf(text: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  let newline: string | undefined;
  for await (const piece of text) {
    rest += piece;
    newline ??= newlineOf(rest);
    if (newline === undefined) continue;
    const lines = rest.split(newline);
    rest = lines.pop()!;
    for (const line of lines) yield line.endsWith('\r') ? line.slice(0, -1) : line;
  }
  if (rest !== '') yield rest;
}

/** Undefined while the text has no line end outside quotes. */
function newlineOf(text: string): string | undefined {
  const found = /\n|(?<!\r)\r(?=\r*[^\r\n])/.exec(text);
  if (found?.[0] !== '\r') return found?.[0];
  const before = text.slice(0, found.index);
  if (before.startsWith('#') || masked(before).open === undefined) return '\r';
  return text.includes('\n') ? '\n' : undefined;
}
