import readline from 'node:readline';
import type { ReadStream, WriteStream } from 'node:tty';
import { LineJoiner } from '../statement/line-joiner.ts';
import type { Session } from '../run/session.ts';
import type { Outcome } from '../run/script.ts';
import { PROMPT } from '../run/script.ts';
import { Completer, type Completion } from './completion.ts';
import { MAX_HISTORY, type History } from './history.ts';
import { PASTE_MARKS_OFF, PASTE_MARKS_ON, PasteFilter } from './paste-filter.ts';

/** The prompt for the further lines of a statement. */
const CONTINUATION_PROMPT = '   -> ';
const CONFIRM_PROMPT = 'Run it anyway? [y/N] ';

/** Dependencies of the `Repl`. */
export interface ReplOptions {
  readonly session: Session;
  readonly history: History;
  readonly input: ReadStream;
  readonly output: WriteStream;
}

type CompletionCallback = (error: null, completion: Completion) => void;

interface Key {
  readonly name?: string;
  readonly ctrl?: boolean;
}

/**
 * The interactive prompt, built on `node:readline`, with history, completion and multi-line
 * statements.
 *
 * One statement runs at a time. Meanwhile the terminal is in cooked mode and is not read, so Ctrl-C
 * arrives as a signal and type-ahead stays in the terminal's buffer.
 */
export class Repl {
  readonly #options: ReplOptions;
  readonly #joiner = new LineJoiner('terminal');
  readonly #completer: Completer;
  readonly #filter: PasteFilter;
  readonly #line: readline.Interface;
  /** Lines received but not yet processed. */
  readonly #waiting: string[] = [];
  #typed = '';
  #isBusy = false;
  #isExiting = false;
  #search: { readonly part: string; readonly found: string; readonly skip: number } | undefined;
  #end: (() => void) | undefined;
  /** Takes the next line while a question waits for its answer. */
  #answer: ((line: string) => void) | undefined;

  constructor(options: ReplOptions) {
    this.#options = options;
    const { session, history, input, output } = options;
    this.#completer = new Completer(session.server);
    this.#filter = new PasteFilter(input);
    input.pipe(this.#filter);
    this.#line = readline.createInterface({
      input: this.#filter,
      output,
      terminal: true,
      prompt: PROMPT,
      history: history.newestFirst,
      historySize: MAX_HISTORY,
      removeHistoryDuplicates: true,
      completer: (line: string, done: CompletionCallback) => void this.#complete(line, done),
    });
  }

  /** Prompts until the user exits. */
  async run(): Promise<void> {
    const { session, output } = this.#options;
    const onSignal = (): void => void session.cancel();
    process.on('SIGINT', onSignal);
    this.#line.on('line', (line) => {
      if (this.#answer === undefined) this.#waiting.push(line);
      else this.#answer(line);
      if (!this.#isBusy) void this.#work();
    });
    this.#line.on('SIGINT', () => this.#interrupt());
    this.#line.on('close', () => this.#exit());
    this.#filter.on('keypress', (_text: string | undefined, key: Key) => this.#onKey(key));
    output.write(PASTE_MARKS_ON);
    this.#prompt();
    await new Promise<void>((resolve) => (this.#end = resolve));
    process.off('SIGINT', onSignal);
    this.#line.close();
    this.#options.input.unpipe(this.#filter).unref();
  }

  #prompt(): void {
    this.#line.setPrompt(this.#joiner.isOpen ? CONTINUATION_PROMPT : PROMPT);
    this.#line.prompt();
  }

  /** Consumes the waiting lines and runs the statements that they complete. */
  async #work(): Promise<void> {
    this.#isBusy = true;
    for (let line = this.#waiting.shift(); line !== undefined; line = this.#waiting.shift()) {
      this.#typed += `${line}\n`;
      const statements = this.#joiner.add(line);
      if (statements.length > 0) await this.#inCookedMode(() => this.#runAll(statements));
      if (this.#isExiting) break;
      if (!this.#joiner.isOpen) this.#saveHistory();
    }
    this.#isBusy = false;
    if (this.#isExiting) this.#end?.();
    else this.#prompt();
  }

  async #runAll(statements: readonly string[]): Promise<void> {
    for (const statement of statements) {
      const outcome: Outcome = await this.#options.session.run(statement, () => this.#confirm());
      this.#completer.invalidate(statement);
      if (outcome === 'quit') this.#isExiting = true;
      if (this.#isExiting || outcome === 'interrupted') break;
    }
    this.#saveHistory();
  }

  /** Asks while a statement is about to run. Anything but yes declines, also Ctrl-C and Ctrl-D. */
  async #confirm(): Promise<boolean> {
    if (this.#isExiting) return false;
    const answer = await new Promise<string>((resolve) => {
      this.#answer = (line) => {
        this.#answer = undefined;
        resolve(line);
      };
      this.#enterRawMode();
      this.#line.setPrompt(CONFIRM_PROMPT);
      this.#line.prompt();
    });
    this.#enterCookedMode();
    return /^y(?:es)?$/i.test(answer.trim());
  }

  async #inCookedMode(work: () => Promise<void>): Promise<void> {
    this.#enterCookedMode();
    try {
      await work();
    } finally {
      if (!this.#isExiting) this.#enterRawMode();
    }
  }

  #enterCookedMode(): void {
    const { input, output } = this.#options;
    if (!this.#isExiting) this.#line.pause();
    input.pause();
    input.setRawMode(false);
    output.write(PASTE_MARKS_OFF);
  }

  #enterRawMode(): void {
    const { input, output } = this.#options;
    output.write(PASTE_MARKS_ON);
    input.setRawMode(true);
    input.resume();
    this.#line.resume();
  }

  async #complete(line: string, done: CompletionCallback): Promise<void> {
    done(null, await this.#completer.complete(this.#joiner.pending, line));
  }

  /**
   * Saves the typed lines as one entry of the history file. readline keeps its own per-line
   * history.
   */
  #saveHistory(): void {
    this.#options.history.add(this.#typed);
    this.#typed = '';
  }

  /**
   * Handles Ctrl-C in raw mode: cancels a running statement, or else discards the unfinished one.
   */
  #interrupt(): void {
    if (this.#answer !== undefined) {
      this.#replaceLine('');
      this.#options.output.write('^C\n');
      this.#answer('');
      return;
    }
    if (this.#isBusy) {
      this.#options.session.cancel();
      return;
    }
    this.#options.output.write('^C\n');
    this.#joiner.clear();
    this.#typed = '';
    this.#replaceLine('');
    this.#prompt();
  }

  #exit(): void {
    this.#isExiting = true;
    this.#answer?.('');
    if (this.#isBusy) {
      this.#options.session.cancel();
      return;
    }
    this.#options.output.write(`${PASTE_MARKS_OFF}\n`);
    this.#end?.();
  }

  /**
   * Ctrl-R recalls the newest entry that contains the typed text; repeating it recalls older ones.
   */
  #onKey({ name, ctrl }: Key): void {
    if (name !== 'r' || ctrl !== true) return;
    const last = this.#search?.found === this.#line.line ? this.#search : undefined;
    const part = last?.part ?? this.#line.line;
    const skip = last === undefined ? 0 : last.skip + 1;
    const found = this.#options.history.find(part, skip);
    if (found === undefined) return;
    this.#search = { part, found, skip };
    this.#replaceLine(found);
  }

  #replaceLine(text: string): void {
    this.#line.write(null, { ctrl: true, name: 'e' });
    this.#line.write(null, { ctrl: true, name: 'u' });
    if (text !== '') this.#line.write(text);
  }
}
