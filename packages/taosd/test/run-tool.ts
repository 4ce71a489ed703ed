/** Runs a built command-line tool (`dist`) and collects its output. */
import { spawn, type ChildProcess } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const packages = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../..');

/** The exit status and output of a tool. */
export interface ToolResult {
  /** Null if a signal ended the tool. */
  readonly status: number | null;
  readonly out: string;
  readonly err: string;
}

/** A tool's process and its pending result. */
export interface RunningTool {
  readonly child: ChildProcess;
  readonly result: Promise<ToolResult>;
}

/** Starts `name` in the folder `cwd`. */
export function startTool(name: string, words: readonly string[], cwd: string): RunningTool {
  const program = path.join(packages, name, 'bin', `${name}.mjs`);
  const child = spawn(process.execPath, [program, ...words], {
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let out = '';
  let err = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (out += chunk));
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (err += chunk));
  const result = new Promise<ToolResult>((resolve) => {
    child.once('close', (status) => resolve({ status, out, err }));
  });
  return { child, result };
}

/** Runs a tool to completion. Throws unless it exits with 0. */
export async function runTool(
  name: string,
  words: readonly string[],
  cwd: string,
): Promise<ToolResult> {
  const result = await startTool(name, words, cwd).result;
  if (result.status === 0) return result;
  throw new Error(
    `${name} ${words.join(' ')} ended with ${result.status}: ${result.err}${result.out}`,
  );
}
