/** Runs client programs, either to completion or in the background for the duration of a test. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { reservePorts } from '@tdnode/launch';
import { until, isResponding } from '@tdnode/testkit';
import { expect, inject, onTestFinished } from 'vitest';
import { type Server } from '../test/harness.ts';
import { debianIn } from './downloads.ts';
import type { Snippet } from './pages.ts';

const execute = promisify(execFile);

/** The folder that holds the clients. Scripts placed in it can import the npm packages. */
export const clients = inject('clients');
/** The root of the unpacked Debian packages. */
export const debian = debianIn(clients);

/** Debian's, which finds the installed packages whatever is first on the `PATH`. */
export const PYTHON = '/usr/bin/python3';

const variables = {
  ...process.env,
  CLASSPATH: '/usr/share/java/postgresql.jar',
  // Debian's Go packages are not modules.
  GO111MODULE: 'off',
  GOPATH: '/usr/share/gocode',
  LD_LIBRARY_PATH: path.join(debian, 'usr/lib/x86_64-linux-gnu'),
  PYTHONPATH: path.join(debian, 'usr/lib/python3/dist-packages'),
};

/** Returns the path of a program from the Debian packages. */
export function program(name: string): string {
  return path.join(debian, 'usr', name);
}

/** Creates a temporary folder that is removed together with the clients. */
export function folder(name: string): string {
  return mkdtempSync(path.join(clients, `${name}-`));
}

/** Runs a program to completion and resolves with its stdout. Rejects if it fails. */
export async function outputOf(file: string, args: readonly string[]): Promise<string> {
  return (await execute(file, args, { env: variables })).stdout;
}

/** Runs a JavaScript module, which may import the clients, and resolves with its stdout. */
export async function outputOfModule(code: string): Promise<string> {
  const file = path.join(folder('module'), 'program.mjs');
  writeFileSync(file, code);
  return outputOf(process.execPath, [file]);
}

/** File name and command, by language. */
export const runners: Readonly<Record<string, readonly [file: string, program: string]>> = {
  sh: ['snippet.sh', 'sh'],
  js: ['snippet.mjs', process.execPath],
  python: ['snippet.py', PYTHON],
  java: ['Ask.java', 'java'],
};

/** Runs an example of a page and resolves with its stdout. */
export function outputOfSnippet({ language, code }: Snippet): Promise<string> {
  const [name, command] = runners[language]!;
  const file = path.join(folder('snippet'), name);
  writeFileSync(file, code);
  return outputOf(command, [file]);
}

/** A running program. */
export interface Program {
  readonly child: ChildProcess;
  /** The most recent output, for failure messages. */
  readonly output: () => string;
}

/** Starts a program that is killed when the current test finishes. */
export function start(
  file: string,
  args: readonly string[],
  more: Readonly<Record<string, string>> = {},
): Program {
  const child = spawn(file, args, { env: { ...variables, ...more } });
  let text = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (part: Buffer) => (text = (text + part.toString()).slice(-4000)));
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, output: () => text };
}

/** Reserves a local port for the current test. */
export async function freePort(): Promise<number> {
  const ports = await reservePorts();
  onTestFinished(() => ports.release());
  return ports.port;
}

/** Resolves when a GET of `url` succeeds. */
export async function untilResponding(url: string, { output }: Program): Promise<void> {
  await until(async () => expect(await isResponding(url), output()).toBe(true));
}

/** Resolves once the first value of the statement's result is present and non-zero. */
export async function untilStored(server: Server, sql: string, sender?: Program): Promise<void> {
  await until(async () => {
    const { data } = await server.sql(sql);
    expect(data?.[0]?.[0], `${sql}: ${sender?.output() ?? ''}`).toBeTruthy();
  });
}
