/** Clients as programs: some end by themselves, some run beside a test and end with it. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { until } from '@tdnode/testkit';
import { expect, inject, onTestFinished } from 'vitest';
import { isAnswering, type Server } from '../test/harness.ts';
import { reservePorts } from '../test/ports.ts';
import { debianIn } from './downloads.ts';

const execute = promisify(execFile);

/** The folder that the clients are in; programs there find the npm packages. */
export const clients = inject('clients');
/** What Debian has under `/`. */
export const debian = debianIn(clients);

const variables = {
  ...process.env,
  LD_LIBRARY_PATH: path.join(debian, 'usr/lib/x86_64-linux-gnu'),
  PYTHONPATH: path.join(debian, 'usr/lib/python3/dist-packages'),
};

/** A program of Debian's. */
export function program(name: string): string {
  return path.join(debian, 'usr', name);
}

/** A folder that goes with the clients. */
export function folder(name: string): string {
  return mkdtempSync(path.join(clients, `${name}-`));
}

/** Runs a program to its end and resolves with what it prints; rejects when it fails. */
export async function outputOf(file: string, words: readonly string[]): Promise<string> {
  return (await execute(file, words, { env: variables })).stdout;
}

/** Runs a module of JavaScript that may import the clients. */
export async function outputOfModule(code: string): Promise<string> {
  const file = path.join(folder('module'), 'program.mjs');
  writeFileSync(file, code);
  return outputOf(process.execPath, [file]);
}

/** A running program. */
export interface Program {
  readonly child: ChildProcess;
  /** What it has printed of late, for failures. */
  readonly output: () => string;
}

/** Starts a program for the test that runs. */
export function start(
  file: string,
  words: readonly string[],
  more: Readonly<Record<string, string>> = {},
): Program {
  const child = spawn(file, words, { env: { ...variables, ...more } });
  let text = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (part: Buffer) => (text = (text + part.toString()).slice(-4000)));
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, output: () => text };
}

/** A port of this host for the test that runs. */
export async function freePort(): Promise<number> {
  const ports = await reservePorts();
  onTestFinished(() => ports.release());
  return ports.port;
}

/** Resolves when a GET of `url` succeeds. */
export async function answering(url: string, { output }: Program): Promise<void> {
  await until(async () => expect(await isAnswering(url), output()).toBe(true));
}

/** Resolves when the first value of a statement's answer is there and not 0. */
export async function stored(server: Server, sql: string, sender?: Program): Promise<void> {
  await until(async () => {
    const { data } = await server.sql(sql);
    expect(data?.[0]?.[0], `${sql}: ${sender?.output() ?? ''}`).toBeTruthy();
  });
}
