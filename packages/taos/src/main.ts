/**
 * The program `taos`. Its exit status is:
 * - 0 normally, even if a statement that writes no rows has failed, as in 2.1.2
 * - 1 if a script's insert, import or export failed, any statement failed under `--strict`, no dnode responds, or the password, options or
 *   taos.cfg are invalid
 * - 130 if Ctrl-C ended a script
 */
import { homedir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError, helpText } from '@tdnode/cli';
import {
  DEFAULT_PASSWORD,
  ROOT_USER,
  TaosError,
  dumpConfig,
  releaseName,
  systemClock,
} from '@tdnode/common';
import { connect, elapsed, restOrigin } from './connection/connect.ts';
import { History } from './editor/history.ts';
import { Repl } from './editor/repl.ts';
import { runNetTest } from './network/net-test.ts';
import { parseArguments, type Arguments } from './options/arguments.ts';
import { program } from './options/options.ts';
import { askPassword } from './options/password.ts';
import { SettingsError, readSettings, type Settings } from './options/settings.ts';
import { failureHint } from './print/failure.ts';
import { checkTables } from './run/check-tables.ts';
import { runDirectory } from './run/directory.ts';
import { dumpSignature } from './run/dump-files.ts';
import { processScreen } from './run/process-screen.ts';
import { PROMPT, runEncodedScript, runScript } from './run/script.ts';
import type { Screen } from './run/screen.ts';
import { Session } from './run/session.ts';
import type { Outcome } from './run/script.ts';

/** The build makes this module a part of `dist/taos.cjs`. */
const BUILD_FOLDER = path.dirname(fileURLToPath(import.meta.url));
/** The conventional exit status after SIGINT. */
const INTERRUPTED = 130;
const HISTORY_FILE = '.taos_history';
const DEFAULT_PASSWORD_NOTICE =
  "root still has the default password; change it: alter user root pass 'a better one';\n\n";

/** Runs the program with its command-line arguments and resolves with the exit status. */
export async function main(args: readonly string[]): Promise<number> {
  process.title = 'taos'; // the arguments may contain a password, and every user of the host can see them
  const screen = processScreen();
  try {
    const command = parseArguments(args);
    switch (command.kind) {
      case 'help':
        await screen.write(helpText(program));
        return 0;
      case 'version':
        await screen.write(`version: ${readSettings(noArguments).config.version}\n`);
        // Scripts get only 2.1.2's line, which they may compare whole.
        if (process.stdout.isTTY) await screen.write(`${releaseName}\n`);
        return 0;
      case 'run':
        return await new Program(command.arguments, readSettings(command.arguments), screen).run();
    }
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof SettingsError)) throw error;
    screen.warn(`taos: ${error.message}\n`);
    return 1;
  }
}

/** The defaults of an empty command line. */
const noArguments = (parseArguments([]) as { readonly arguments: Arguments }).arguments;

/** One invocation of the shell. */
class Program {
  readonly #given: Arguments;
  readonly #settings: Settings;
  readonly #screen: Screen;
  #password: string | undefined;
  #hasFailedWrite = false;

  constructor(given: Arguments, settings: Settings, screen: Screen) {
    this.#given = given;
    this.#settings = settings;
    this.#screen = screen;
  }

  async run(): Promise<number> {
    const given = this.#given;
    const { config, problems } = this.#settings;
    if (given.isDump) {
      await this.#screen.write(`${dumpConfig(config, systemClock.now()).join('\n')}\n`);
      return 0;
    }
    for (const problem of problems) this.#screen.warn(`taos: ${problem}\n`);
    if (given.netRole !== undefined) return this.#testNetwork();
    const isScript = [given.commands, given.file, given.directory].some((one) => one !== undefined);
    const isInteractive =
      !isScript && !given.isCheck && process.stdin.isTTY && process.stdout.isTTY;
    const isPiped = !isScript && !given.isCheck && !isInteractive;
    if (!isPiped) await this.#screen.write(this.#banner());
    this.#password = await this.#resolvePassword(isPiped);
    const startedMs = systemClock.monotonic();
    try {
      if (given.directory !== undefined) return await this.#runDirectory(given.directory);
      return await this.#runSession(isInteractive);
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      const seconds = elapsed(systemClock, startedMs);
      this.#screen.warn(`\nDB error: ${error.message} (${seconds}s)\n${failureHint(error, '')}`);
      return 1;
    }
  }

  #banner(): string {
    const { version } = this.#settings.config;
    return `
Welcome to the TDnode shell, Client Version:${version}
${releaseName}. Type help for the shell's commands.

`;
  }

  async #resolvePassword(isPiped: boolean): Promise<string> {
    const { password } = this.#given;
    if (typeof password === 'string') return password;
    if (isPiped)
      throw new SettingsError('-p without a value prompts for a password, which needs a terminal');
    return askPassword(process.stdin, process.stdout);
  }

  async #runSession(isInteractive: boolean): Promise<number> {
    const { commands, file, isCheck, threads } = this.#given;
    const session = await this.#open(isInteractive);
    const stop = onInterrupt(() => session.cancel());
    let outcome: Outcome = 'ok';
    try {
      if (isCheck) {
        const { failed } = await checkTables(session.server, this.#screen, threads);
        return failed === 0 ? 0 : 1;
      }
      if (isInteractive) await session.showDialect();
      if (isInteractive && this.#given.user === ROOT_USER && this.#password === DEFAULT_PASSWORD)
        await this.#screen.write(DEFAULT_PASSWORD_NOTICE);
      if (isInteractive) return await prompt(session, { screen: this.#screen, stopScript: stop });
      outcome = await this.#runScripts(session, commands, file);
    } finally {
      stop();
      await session.server.close();
    }
    return this.#statusOf(outcome);
  }

  async #runScripts(session: Session, commands?: string, file?: string): Promise<Outcome> {
    const { isStrict, encoding } = this.#given;
    const options = { screen: this.#screen, isStrict, isEchoed: false, file: undefined };
    if (commands === undefined && file === undefined)
      return runEncodedScript(() => process.stdin, session, {
        ...options,
        file: 'standard input',
        encoding,
      });
    let outcome: Outcome = 'ok';
    if (commands !== undefined) {
      await this.#screen.write(`${PROMPT}${commands}\n`);
      outcome = await runScript(oneText(commands), session, options);
    }
    const isOver = outcome === 'interrupted' || (outcome === 'failed' && options.isStrict);
    if (file === undefined || isOver) return outcome;
    const second = await session.source(file);
    return outcome === 'failed' && second === 'ok' ? outcome : second;
  }

  #statusOf(outcome: Outcome): number {
    if (outcome === 'interrupted') return INTERRUPTED;
    return this.#hasFailedWrite || (outcome === 'failed' && this.#given.isStrict) ? 1 : 0;
  }

  async #runDirectory(folder: string): Promise<number> {
    const { threads } = this.#given;
    const screen = this.#screen;
    if (dumpSignature(folder) === undefined)
      return this.#statusOf(await runDirectory(folder, () => this.#open(false), threads));
    // A dump has very many statements, so it prints one line per file instead of echoing them. Lost
    // rows make the run fail.
    const quiet: Screen = { ...screen, write: async () => {} };
    const outcome = await runDirectory(
      folder,
      () => this.#open(false, quiet),
      threads,
      (line) => screen.write(line),
    );
    if (outcome === 'failed')
      screen.warn(`taos: ${folder} is not fully imported: some statements failed\n`);
    return outcome === 'failed' ? 1 : this.#statusOf(outcome);
  }

  async #open(isInteractive: boolean, screen = this.#screen): Promise<Session> {
    const { endPoints, zone, tls } = this.#settings;
    const { user, database, isRawTime, isStrict } = this.#given;
    const server = await connect({
      endPoints,
      user,
      password: this.#password!,
      db: database,
      timezone: zone.name,
      tls,
    });
    return new Session({
      server,
      screen,
      encoding: this.#given.encoding,
      dialect: this.#given.dialect,
      isDryRun: this.#given.isDryRun,
      clock: systemClock,
      zone,
      manual: { folder: BUILD_FOLDER, origin: restOrigin(server.currentEndPoint, tls) },
      isRawTime,
      isInteractive,
      isStrict,
      onFailedWrite: () => (this.#hasFailedWrite = true),
    });
  }

  #testNetwork(): Promise<number> {
    const { netRole, packetBytes, user, password } = this.#given;
    const { endPoints, zone, tls } = this.#settings;
    const [host = '', port = ''] = endPoints[0]!.split(':');
    return runNetTest({
      role: netRole!,
      host,
      port: Number(port),
      packetBytes,
      screen: this.#screen,
      hello: async () => {
        const known = typeof password === 'string' ? password : '';
        const client = await connect({
          endPoints: [`${host}:${port}`],
          user,
          password: known,
          db: undefined,
          timezone: zone.name,
          tls,
        });
        const { version } = await client.connect();
        await client.close();
        return version;
      },
      untilStopped: () => new Promise((resolve) => void process.once('SIGINT', resolve)),
    });
  }
}

/**
 * Runs the interactive prompt. `stopScript` removes the script's SIGINT handler so that the prompt
 * can install its own.
 */
async function prompt(
  session: Session,
  { screen, stopScript }: { readonly screen: Screen; readonly stopScript: () => void },
): Promise<number> {
  stopScript();
  const file = path.join(homedir(), HISTORY_FILE);
  const history = new History(file, (message) => screen.warn(`taos: ${message}\n`));
  const { stdin: input, stdout: output } = process;
  await new Repl({ session, history, input, output }).run();
  history.close();
  return 0;
}

/**
 * Makes Ctrl-C cancel the running statement, or exit if there is none. Returns a function that
 * removes the handler.
 */
function onInterrupt(cancel: () => boolean): () => void {
  const onSignal = (): void => {
    if (!cancel()) process.exit(INTERRUPTED);
  };
  process.on('SIGINT', onSignal);
  return () => void process.off('SIGINT', onSignal);
}

async function* oneText(text: string): AsyncGenerator<string> {
  yield text;
}
