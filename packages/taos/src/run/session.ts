import { createReadStream, writeFileSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { TaosError, dialectName, type Clock, type SqlDialect, type TimeZone } from '@tdnode/common';
import type { SqlCallResult } from '@tdnode/contracts';
import { masked } from '@tdnode/sql';
import { elapsed } from '../connection/connect.ts';
import type { Server } from '../connection/server.ts';
import { importFile } from '../import/import-file.ts';
import { DEFAULT_STRING_WIDTH, type Style } from '../print/cell.ts';
import { csvPrinter } from '../print/csv.ts';
import { failureHint, failureText } from '../print/failure.ts';
import { FittedTable } from '../print/fitted-table.ts';
import { writtenAsParquet } from '../print/parquet.ts';
import { tablePrinter, verticalPrinter, type RowPrinter } from '../print/table.ts';
import { readStatement, type FileSource, type Statement } from '../statement/statement.ts';
import { returnsUserData } from '../statement/user-data.ts';
import { dumpFile } from './dump-files.ts';
import { fullPath, systemCodeOf } from './files.ts';
import { commandHelp } from './help.ts';
import { manualHelp, type ManualPlace } from './manual-help.ts';
import type { Screen } from './screen.ts';
import { runEncodedScript, type Outcome } from './script.ts';
import { doubtOf } from './slips.ts';

/** Rows shown on a terminal for a select without LIMIT. */
const SHOWN_ROWS = 100;
/** Maximum nesting of `source`. */
const MAX_SOURCE_DEPTH = 16;
const WRITES_ROWS = /^\s*(?:insert|import)\b/i;

/** Dependencies and settings of a `Session`. */
export interface SessionOptions {
  readonly server: Server;
  readonly screen: Screen;
  readonly clock: Clock;
  readonly zone: TimeZone;
  readonly manual: ManualPlace;
  readonly isRawTime: boolean;
  /** Whether long results are cut off at SHOWN_ROWS. */
  readonly isInteractive: boolean;
  /** `--strict`: scripts stop at their first failure. */
  readonly isStrict: boolean;
  /** Called when an insert, an import or an export has failed, so that some of its rows may not be stored. */
  readonly onFailedWrite?: () => void;
  /** `--dry-run`: imports write nothing, and other SQL is skipped, except `use`. */
  readonly isDryRun?: boolean;
  /** `--encoding`: the default for scripts and imported files. */
  readonly encoding?: string | undefined;
  /** `--dialect`; undefined: the user's, or else the server's. */
  readonly dialect?: SqlDialect | undefined;
}

type Rows = Extract<SqlCallResult, { readonly kind: 'rows' }>;
type SqlStatement = Extract<Statement, { readonly kind: 'sql' }>;

const NOTICE = `
 Notice: The result shows only the first ${SHOWN_ROWS} rows.
         You can use the \`LIMIT\` clause to get fewer result to show.
           Or use '>>' to redirect the whole set of the result to a specified file.

         You can use Ctrl+C to stop the underway fetching.

`;

/**
 * Runs statements, one at a time, and prints their results in 2.1.2's wording. It does not know
 * where statements come from; the options cover the differences between a terminal, a pipe and
 * `-s`.
 */
export class Session {
  readonly #options: SessionOptions;
  /** Undefined unless the user has set it. */
  #stringWidth: number | undefined;
  #dialect: SqlDialect | undefined;
  #running: AbortController | undefined;
  #depth = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#dialect = options.dialect;
  }

  /** The connection, for auxiliary queries such as completion. */
  get server(): Server {
    return this.#options.server;
  }

  /** Prints the dialect in which the next statement runs. */
  showDialect(): Promise<Outcome> {
    const { server, screen } = this.#options;
    return this.#guarded('', async () => {
      const name =
        this.#dialect === undefined
          ? await server.defaultDialectName()
          : dialectName(this.#dialect);
      await screen.write(`SQL dialect: ${name}\n\n`);
      return 'ok';
    });
  }

  /** Cancels the running statement. Returns false if there is none. */
  cancel(): boolean {
    this.#running?.abort();
    return this.#running !== undefined;
  }

  /**
   * Runs one statement, given without its semicolon, and prints its result or error. If a person has
   * typed it, `confirm` asks whether to run `undo last`, or a change with a likely slip.
   */
  async run(text: string, confirm?: () => Promise<boolean>): Promise<Outcome> {
    const statement = readStatement(text);
    const { screen } = this.#options;
    switch (statement.kind) {
      case 'empty':
        return 'ok';
      case 'quit':
        return 'quit';
      case 'clear':
        if (this.#options.isInteractive) await screen.write('\x1b[H\x1b[2J');
        return 'ok';
      case 'help':
        await screen.write(await this.#help(statement.subject));
        return 'ok';
      case 'setWidth':
        this.#stringWidth = statement.width;
        return 'ok';
      case 'setDialect':
        this.#dialect = statement.dialect;
        // Only an interactive session prints the dialect, since scripts may compare the output.
        return this.#options.isInteractive ? this.showDialect() : 'ok';
      case 'showDialect':
        return this.showDialect();
      case 'source':
        if (Object.keys(statement.options).every((name) => name === 'encoding'))
          return this.source(statement.path, statement.options['encoding']);
        screen.warn('ERROR: source has only the option encoding\n');
        return 'failed';
      case 'invalid':
        screen.warn(`ERROR: ${statement.reason}\n`);
        return 'failed';
      case 'insertFiles':
        return this.#guarded(text, (signal) => this.#insertFiles(statement.sources, signal));
      case 'sql':
        if (this.#options.isDryRun === true && !statement.isUse) {
          await screen.write('Dry run, statement skipped\n\n');
          return 'ok';
        }
        return this.#runConfirmed(statement, confirm);
    }
  }

  /**
   * Runs a file of statements, echoing each after a prompt. Dump files run in dialect 2, and a
   * `set dialect` lasts until the end of its file.
   */
  async source(file: string, named = this.#options.encoding): Promise<Outcome> {
    const { screen, isStrict } = this.#options;
    if (this.#depth === MAX_SOURCE_DEPTH) {
      screen.warn(`ERROR: ${file}: source is nested more than ${MAX_SOURCE_DEPTH} levels deep\n`);
      return 'failed';
    }
    this.#depth++;
    const outerDialect = this.#dialect;
    try {
      const dump = dumpFile(fullPath(file));
      if (dump !== undefined) this.#dialect = 2;
      const encoding = named ?? dump?.encoding;
      const options = {
        screen,
        isStrict,
        isEchoed: true,
        file,
        isDump: dump !== undefined,
        encoding,
      };
      return await runEncodedScript(() => createReadStream(fullPath(file)), this, options);
    } catch (error) {
      if (systemCodeOf(error) === undefined) throw error;
      screen.warn(`ERROR: failed to open file ${file}: ${(error as Error).message}\n`);
      return 'failed';
    } finally {
      this.#depth--;
      this.#dialect = outerDialect;
    }
  }

  async #runConfirmed(statement: SqlStatement, confirm?: () => Promise<boolean>): Promise<Outcome> {
    const sql =
      confirm === undefined ? statement.sql : await this.#confirmed(statement.sql, confirm);
    if (sql === undefined) return 'interrupted';
    const outcome = await this.#guarded(sql, (signal, startedMs) =>
      this.#runSql({ ...statement, sql }, signal, startedMs),
    );
    if (outcome === 'failed' && statement.output.kind === 'file') this.#options.onFailedWrite?.();
    return outcome;
  }

  /** The statement to run, or undefined if the user declines. */
  async #confirmed(typed: string, confirm: () => Promise<boolean>): Promise<string | undefined> {
    const { server, screen } = this.#options;
    let sql = typed;
    const outcome = await this.#guarded(typed, async (signal) => {
      const doubt = await doubtOf(server, typed, { dialect: this.#dialect, signal });
      if (doubt === undefined) return 'ok';
      ({ sql } = doubt);
      screen.warn(`Warning: ${doubt.warning}\n`);
      if (await confirm()) return 'ok';
      await screen.write('Statement skipped\n\n');
      return 'interrupted';
    });
    return outcome === 'ok' ? sql : undefined;
  }

  /** Runs `work` with a cancellation signal, and prints any TaosError that it throws. */
  async #guarded(
    sql: string,
    work: (signal: AbortSignal, startedMs: number) => Promise<Outcome>,
  ): Promise<Outcome> {
    const { clock, screen } = this.#options;
    const running = new AbortController();
    this.#running = running;
    const startedMs = clock.monotonic();
    try {
      return await work(running.signal, startedMs);
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      screen.warn(`\nDB error: ${failureText(error, sql)} (${elapsed(clock, startedMs)}s)\n`);
      if (screen.isTerminal) screen.warn(failureHint(error, sql));
      if (WRITES_ROWS.test(masked(sql).mask)) this.#options.onFailedWrite?.();
      return running.signal.aborted ? 'interrupted' : 'failed';
    } finally {
      this.#running = undefined;
    }
  }

  async #runSql(
    { sql, output, isLong, isUse, isLive }: SqlStatement,
    signal: AbortSignal,
    startedMs: number,
  ): Promise<Outcome> {
    const { server, screen, clock, isInteractive } = this.#options;
    const result = await server.execute(sql, { dialect: this.#dialect, signal });
    if (result.warning !== undefined) screen.warn(`Warning: ${result.warning}\n`);
    if (result.kind === 'affected') {
      const { rows, discarded = 0, changeId } = result;
      // Only an interactive session prints this hint, since scripts may compare the output.
      if (changeId !== undefined && isInteractive)
        await screen.write(`To take this back, run: undo ${changeId}\n`);
      if (discarded > 0)
        screen.warn(
          `${discarded} row(s) were discarded because their timestamps exist already; insert or replace overwrites them\n`,
        );
      const message = `Query OK, ${rows} of ${rows + discarded} row(s) in database (${elapsed(clock, startedMs)}s)`;
      await screen.write(`${isUse ? 'Database changed.' : message}\n\n`);
      return 'ok';
    }
    const style = this.#style();
    if (output.kind === 'file')
      return this.#intoFile(result, csvPrinter(result.columns, result.precision, style), {
        file: output.path,
        startedMs,
        isLive,
      });
    const printer = this.#printer(result, { sql, output, isLive });
    const maxRows = isInteractive && isLong ? SHOWN_ROWS : Infinity;
    const write = (text: string): Promise<void> => screen.write(text);
    return this.#show(result, { printer, maxRows, startedMs, isLive, write });
  }

  #printer(
    { columns, precision }: Rows,
    { sql, output, isLive }: Pick<SqlStatement, 'sql' | 'output' | 'isLive'>,
  ): RowPrinter {
    const { server, screen } = this.#options;
    const style = this.#style();
    const isWhole = !returnsUserData(sql, server.db, this.#dialect);
    if (output.kind === 'vertical') return verticalPrinter(columns, precision, style, { isWhole });
    // A live result prints its header before there is any content to measure.
    if (screen.width === undefined || isLive)
      return tablePrinter(columns, precision, style, { isWhole });
    const fixedWidth = isWhole ? Infinity : this.#stringWidth;
    return new FittedTable(columns, precision, style, {
      terminalWidth: screen.width,
      minStringWidth: fixedWidth ?? DEFAULT_STRING_WIDTH,
      maxStringWidth: fixedWidth ?? Infinity,
    });
  }

  /**
   * Consumes all rows, prints at most `maxRows`, and reports the total. A live result prints its
   * header immediately, and Ctrl-C is its normal end.
   */
  async #show(
    { batches }: Rows,
    to: {
      readonly printer: RowPrinter;
      readonly maxRows: number;
      readonly startedMs: number;
      readonly isLive: boolean;
      readonly write: (text: string) => Promise<void>;
    },
  ): Promise<Outcome> {
    const { clock, screen } = this.#options;
    const { printer, maxRows, startedMs, isLive } = to;
    let rows = 0;
    let interruption: TaosError | undefined;
    try {
      if (isLive) await to.write(printer.header);
      for await (const batch of batches) {
        if (batch.rows === 0) continue;
        if (rows === 0 && !isLive) await to.write(printer.header);
        const shown = Math.max(0, Math.min(batch.rows, maxRows - rows));
        if (shown > 0) await to.write(printer.rows(batch, 0, shown, rows + 1));
        if (rows <= maxRows && rows + batch.rows > maxRows)
          await screen.write((printer.flush?.() ?? '') + NOTICE);
        rows += batch.rows;
      }
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      interruption = error;
    }
    if (printer.flush !== undefined) await to.write(printer.flush());
    const end = `${rows} row(s) in set (${elapsed(clock, startedMs)}s)`;
    const isCancelled = this.#running?.signal.aborted === true;
    if (interruption === undefined || (isLive && isCancelled)) {
      await screen.write(`Query OK, ${end}\n\n`);
      return interruption === undefined ? 'ok' : 'interrupted';
    }
    await screen.write(`Query interrupted (${interruption.message}), ${end}\n\n`);
    if (screen.isTerminal) screen.warn(failureHint(interruption, ''));
    return isCancelled ? 'interrupted' : 'failed';
  }

  async #intoFile(
    result: Rows,
    printer: RowPrinter,
    {
      file,
      ...how
    }: { readonly file: string; readonly startedMs: number; readonly isLive: boolean },
  ): Promise<Outcome> {
    let handle: FileHandle | undefined;
    try {
      const opened = await open(fullPath(file), 'w');
      handle = opened;
      const write = async (text: string): Promise<void> => {
        // Unlike `write`, it fails if the disk takes only a part.
        await opened.writeFile(text);
      };
      const to = { printer, maxRows: Infinity, write, ...how };
      if (/\.(?:xlsx?|jsonl?|ndjson|gz|zip)$/i.test(file))
        this.#options.screen.warn(
          `Warning: ${file} gets plain CSV; only .parquet chooses another format\n`,
        );
      if (!/\.parquet$/i.test(file)) return await this.#show(result, to);
      const batches = writtenAsParquet(result, how.isLive, (bytes) =>
        writeFileSync(opened.fd, bytes),
      );
      // The rows are only counted.
      return await this.#show(
        { ...result, batches },
        { ...to, printer: { header: '', rows: () => '' } },
      );
    } catch (error) {
      if (systemCodeOf(error) === undefined) throw error;
      const what = handle === undefined ? 'open' : 'write';
      const why = (error as Error).message;
      this.#options.screen.warn(`ERROR: failed to ${what} file: ${file}: ${why}\n`);
      this.cancel(); // the rest of the result will not be read
      return 'failed';
    } finally {
      await handle?.close();
    }
  }

  async #insertFiles(sources: readonly FileSource[], signal: AbortSignal): Promise<Outcome> {
    const { screen, clock } = this.#options;
    const startedMs = clock.monotonic();
    let [written, read] = [0, 0];
    for (const source of sources) {
      const summary = await importFile(source, {
        ...this.#options,
        dialect: this.#dialect,
        signal,
      });
      written += summary.written;
      read += summary.read;
    }
    const seconds = elapsed(clock, startedMs);
    const rows = `${written} of ${read} row(s)`;
    const outcome =
      this.#options.isDryRun === true
        ? `Dry run, ${rows} would be written`
        : `Query OK, ${rows} in database`;
    await screen.write(`${outcome} (${seconds}s)\n\n`);
    return 'ok';
  }

  async #help(subject: string): Promise<string> {
    const { manual } = this.#options;
    return subject === '' ? commandHelp(manual.origin) : manualHelp(subject, manual);
  }

  #style(): Style {
    const { zone, isRawTime } = this.#options;
    return { zone, isRawTime, stringWidth: this.#stringWidth ?? DEFAULT_STRING_WIDTH };
  }
}
