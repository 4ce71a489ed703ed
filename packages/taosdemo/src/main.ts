/**
 * The program `taosdemo`. Its exit status is 0 on success, 1 on failure (with the reason on
 * stderr), and 130 after Ctrl-C.
 */
import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { UsageError, helpText } from '@tdnode/cli';
import { TaosError, timeZone, releaseName } from '@tdnode/common';
import { parseArguments, type Command } from './arguments.ts';
import { jobFile } from './config/job-file.ts';
import type { Job } from './job.ts';
import { JobError } from './job-error.ts';
import { program } from './options.ts';
import { readText } from './read-file.ts';
import { parameterLines } from './report/parameters.ts';
import { processTerminal, type Terminal } from './report/terminal.ts';
import { runInsertJob } from './run/insert-job.ts';
import type { Run } from './run/run.ts';
import { openTransports } from './run/open-transports.ts';
import { runQueryJob } from './run/query-job.ts';
import { runScriptJob } from './run/script-job.ts';
import { runSubscribeJob } from './subscribe/subscribe-job.ts';

const VERSION = `version: 2.1.2.0, ${releaseName}`;
const INTERRUPTED = 130;

/** Runs the program with its command-line arguments and resolves with the exit status. */
export async function main(args: readonly string[]): Promise<number> {
  try {
    const command = parseArguments(args);
    if (command.kind === 'help' || command.kind === 'version') {
      process.stdout.write(command.kind === 'help' ? helpText(program) : `${VERSION}\n`);
      return 0;
    }
    return await runJob(jobOf(command));
  } catch (error) {
    process.stderr.write(`taosdemo: ${errorMessageOf(error)}\n`);
    return 1;
  }
}

function jobOf(command: Extract<Command, { readonly kind: 'file' | 'job' }>): Job {
  if (command.kind === 'job') return command.job;
  const { file, overrides, encoding } = command;
  const zone = timeZone(new Intl.DateTimeFormat().resolvedOptions().timeZone);
  const context = { nowMs: Date.now(), zone };
  const { job, unknownKeys } = jobFile(readText(file, encoding), file, { overrides, context });
  for (const key of unknownKeys) process.stderr.write(`taosdemo: ${key} is ignored\n`);
  return job;
}

async function runJob(job: Job): Promise<number> {
  const terminal = processTerminal(job.kind === 'insert' ? resultFile(job.resultFile) : () => {});
  if (job.kind === 'insert') for (const line of parameterLines(job)) terminal.line(line);
  if (job.kind !== 'script' && job.needsConfirmation) await confirm();
  const stop = stopOnSignal(terminal);
  const transports = await openTransports(job.connection, terminal);
  try {
    await dispatch(job, { transports, terminal, stop });
  } finally {
    await transports.close();
  }
  return stop.isRequested ? INTERRUPTED : 0;
}

function dispatch(job: Job, run: Run): Promise<void> {
  switch (job.kind) {
    case 'insert':
      return runInsertJob(job, run);
    case 'query':
      return runQueryJob(job, run);
    case 'subscribe':
      return runSubscribeJob(job, run);
    case 'script':
      return runScriptJob(job, run);
  }
}

/** Waits for the Enter key if standard input is a terminal. */
async function confirm(): Promise<void> {
  if (!process.stdin.isTTY) return;
  const keys = createInterface({ input: process.stdin, output: process.stdout });
  keys.once('SIGINT', () => process.exit(INTERRUPTED));
  await keys.question('Press enter key to continue or Ctrl-C to stop\n');
  keys.close();
}

/** The first signal requests a graceful stop; the second exits immediately. */
function stopOnSignal(terminal: Terminal): { isRequested: boolean } {
  const stop = { isRequested: false };
  const requestStop = (): void => {
    if (stop.isRequested) process.exit(INTERRUPTED);
    stop.isRequested = true;
    terminal.warn(
      'taosdemo: stopping after the requests in flight; press Ctrl-C again to stop immediately',
    );
  };
  process.on('SIGINT', requestStop);
  process.on('SIGTERM', requestStop);
  return stop;
}

/** Returns a function that appends lines to the result file. */
function resultFile(file: string): (line: string) => void {
  return (line) => {
    try {
      appendFileSync(file, `${line}\n`);
    } catch (error) {
      throw new JobError(`the result file ${file} cannot be written: ${(error as Error).message}`);
    }
  };
}

function errorMessageOf(error: unknown): string {
  if (error instanceof TaosError) {
    return `${error.message}${error.detail === undefined ? '' : `: ${error.detail}`}`;
  }
  if (error instanceof UsageError || error instanceof JobError) return error.message;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
