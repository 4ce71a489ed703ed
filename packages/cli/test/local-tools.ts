/** Runs the command-line tools in the test's own process, one at a time, and collects their output. */
import type { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import { vi } from 'vitest';
import { main as taos } from '../../taos/src/main.ts';
import { main as taosdemo } from '../../taosdemo/src/main.ts';
import { main as taosdump } from '../../taosdump/src/main.ts';

const TOOLS = { taos, taosdemo, taosdump };
export type ToolName = keyof typeof TOOLS;

/** The exit status and output of a tool. */
export interface ToolResult {
  readonly status: number;
  readonly out: string;
  readonly err: string;
}

let isRunning = false;

/** Runs a tool in the folder `cwd`, with `input` as its standard input. */
export async function attemptTool(
  name: ToolName,
  words: readonly string[],
  cwd: string,
  input = '',
): Promise<ToolResult> {
  if (isRunning) throw new Error(`${name} would share its folder and output with a running tool`);
  const restoreProcess = saveProcess();
  process.chdir(cwd);
  isRunning = true;
  const piped = Readable.from([Buffer.from(input)]) as typeof process.stdin;
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(piped);
  const stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const textOf = ({ mock }: typeof stdout): string => mock.calls.map(([text]) => text).join('');
  try {
    const status = await TOOLS[name](words);
    return { status, out: textOf(stdout), err: textOf(stderr) };
  } finally {
    for (const spy of [stdin, stdout, stderr]) spy.mockRestore();
    restoreProcess();
    isRunning = false;
  }
}

/** Like `attemptTool`, but throws unless the tool exits with 0. */
export async function runTool(
  name: ToolName,
  words: readonly string[],
  cwd: string,
): Promise<ToolResult> {
  const result = await attemptTool(name, words, cwd);
  if (result.status === 0) return result;
  throw new Error(
    `${name} ${words.join(' ')} ended with ${result.status}: ${result.err}${result.out}`,
  );
}

/** Returns the function that undoes what a tool leaves to the end of its process. */
function saveProcess(): () => void {
  const cwd = process.cwd();
  const { title } = process;
  const removals = [
    saveListeners(process, 'SIGINT'),
    saveListeners(process, 'SIGTERM'),
    saveListeners(process.stdout, 'error'),
  ];
  return () => {
    process.chdir(cwd);
    process.title = title;
    for (const removeAdded of removals) removeAdded();
  };
}

function saveListeners(emitter: EventEmitter, event: string): () => void {
  const known = emitter.listeners(event);
  return () => {
    for (const listener of emitter.listeners(event))
      if (!known.includes(listener)) emitter.off(event, listener as () => void);
  };
}
