/**
 * The program `taosdump`. Its exit status is 0 on success, 1 on failure (with the reason on
 * stderr), and 2 if `--check` or `--verify` found differences or a dump or restore is incomplete.
 */
import { UsageError, helpText } from '@tdnode/cli';
import { TaosError, releaseName } from '@tdnode/common';
import {
  parseArguments,
  type Command,
  type MoveCommand,
  type RestoreCommand,
  type DumpCommand,
  type VerifyCommand,
} from './arguments.ts';
import { DumpError } from './dump-error.ts';
import { runRestore } from './in/run-restore.ts';
import { runMove } from './move.ts';
import { openCluster } from './open-cluster.ts';
import { program } from './options.ts';
import { runDump } from './out/run-dump.ts';
import type { Outcome } from './report/output.ts';
import { appendResult, totalLines } from './report/result-file.ts';
import { clusterSource } from './source/dump-source.ts';
import { RestClient } from './source/rest-client.ts';
import { restSource } from './source/rest-source.ts';
import { verify } from './verify.ts';

const VERSION = `version: 2.1.2.0, ${releaseName}`;
const DIFFERENT = 2;
const DIFFERENCES_SHOWN = 20;

type Step = DumpCommand | RestoreCommand | VerifyCommand;
type Work = Step | MoveCommand;

/** Runs the program with its command-line arguments and resolves with the exit status. */
export async function main(args: readonly string[]): Promise<number> {
  try {
    const command: Command = parseArguments(args);
    switch (command.kind) {
      case 'help':
      case 'version':
        process.stdout.write(command.kind === 'help' ? helpText(program) : `${VERSION}\n`);
        return 0;
      default:
        return await run(command);
    }
  } catch (error) {
    process.stderr.write(`taosdump: ${errorMessageOf(error)}\n`);
    return 1;
  }
}

async function run(command: Work): Promise<number> {
  const begun = new Date();
  const started = performance.now();
  const { totals, problems } = await work(command);
  for (const line of totalLines(totals)) print(line);
  const seconds = (performance.now() - started) / 1000;
  const isPartial = problems.length > 0 && command.kind !== 'check' && command.kind !== 'verify';
  print(
    `${doneWord(command.kind)}${isPartial ? ' incompletely' : ''} in ${seconds.toFixed(2)} s, ${Math.round(totals.rows / seconds)} rows/s`,
  );
  const status = report(problems);
  const last = command.kind === 'move' ? command.restore : command;
  appendResult(last.resultFile, {
    title: titleOf(last.kind),
    settings: settingsOf(last),
    totals,
    begun,
  });
  return status;
}

async function work(command: Work): Promise<Outcome> {
  const output = { print, warn };
  if (command.kind === 'move') return move(command);
  const { connection } = command;
  if (command.kind === 'check') return verify(command, undefined, output);
  if (command.kind === 'out') {
    const source =
      command.rest === undefined
        ? clusterSource(await openCluster(connection, warn))
        : await restSource(new RestClient(command.rest, command.restLogin));
    return runDump(source, command, print).finally(() => source.close());
  }
  const client = await openCluster(connection, warn);
  const outcome =
    command.kind === 'in' ? runRestore(client, command, output) : verify(command, client, output);
  return outcome.finally(() => client.close());
}

async function move(command: MoveCommand): Promise<Outcome> {
  const { connection, rest: url, restLogin } = command.dump;
  await using target = await openCluster(connection, warn);
  const rest = new RestClient(url, restLogin);
  const source = await restSource(rest);
  return await runMove({ rest, source, target }, command, { print, warn }).finally(() =>
    source.close(),
  );
}

function report(differences: readonly string[]): number {
  for (const difference of differences.slice(0, DIFFERENCES_SHOWN)) warn(difference);
  if (differences.length > DIFFERENCES_SHOWN) {
    warn(`and ${differences.length - DIFFERENCES_SHOWN} more`);
  }
  return differences.length === 0 ? 0 : DIFFERENT;
}

function titleOf(kind: Step['kind']): 'DUMP OUT' | 'DUMP IN' | 'VERIFY' {
  if (kind === 'out') return 'DUMP OUT';
  return kind === 'in' ? 'DUMP IN' : 'VERIFY';
}

function doneWord(kind: Work['kind']): string {
  if (kind === 'out') return 'dumped';
  if (kind === 'move') return 'moved';
  return kind === 'in' ? 'restored' : 'compared';
}

function settingsOf(command: Step): readonly (readonly [string, string])[] {
  const { host, port, user } = command.connection;
  const rest = command.kind === 'out' ? command.rest : undefined;
  return [
    ...(rest === undefined
      ? ([
          ['host', host],
          ['port', String(port)],
        ] as const)
      : ([['rest', rest]] as const)),
    ['user', user],
    [command.kind === 'out' ? 'outpath' : 'inpath', command.folder],
    ['databases', command.databases?.join(',') ?? 'all'],
    ['thread_num', String(command.threads)],
  ];
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function warn(line: string): void {
  process.stderr.write(`taosdump: ${line}\n`);
}

function errorMessageOf(error: unknown): string {
  if (error instanceof TaosError) {
    return `${error.message}${error.detail === undefined ? '' : `: ${error.detail}`}`;
  }
  if (error instanceof UsageError || error instanceof DumpError) return error.message;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
