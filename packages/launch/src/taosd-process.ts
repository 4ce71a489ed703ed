import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { spawnGuarded } from './guard.ts';

const PROGRAM = 'packages/taosd/bin/taosd';
/** Long enough to replay a large WAL on a busy machine. */
const WAIT_LIMIT_MS = 120_000;
const MIN_POLL_MS = 5;
const MAX_POLL_MS = 200;
const MAX_OUTPUT_CHARACTERS = 1024 ** 2;

/** A port that was free when it was chosen was taken before the server opened it. */
export class PortTakenError extends Error {
  override readonly name = 'PortTakenError';
}

/** Finds `bin/taosd` in the checkout or package that holds this module, bundled or not. */
export function ownProgram(): string {
  // A CommonJS bundle has no URL.
  if (typeof import.meta.url !== 'string')
    throw new Error(`start() cannot find ${PROGRAM}; a bundler must leave tdnode external`);
  const module = fileURLToPath(import.meta.url);
  for (let at = module; at !== path.dirname(at); at = path.dirname(at)) {
    const program = path.join(path.dirname(at), PROGRAM);
    if (existsSync(program)) return program;
  }
  throw new Error(`no folder above ${module} has ${PROGRAM}; a bundler must leave tdnode external`);
}

/** One run of a server. It ends with this process, and keeps it alive only while it is awaited. */
export class TaosdProcess {
  readonly #child: ChildProcess;
  readonly #pipes: readonly Socket[];
  readonly #closed: Promise<number | null>;
  #output = '';

  /** Runs `command`, which is `bin/taosd` with its arguments, or a wrapper that executes it. */
  constructor(
    command: readonly string[],
    { env = process.env, ...options }: Pick<SpawnOptions, 'cwd' | 'env' | 'detached'> = {},
  ) {
    const child = spawnGuarded(command, { ...options, env: { ...env, NODE: process.execPath } });
    this.#child = child;
    this.#closed = new Promise((resolve) => child.once('close', resolve));
    this.#pipes = [child.stdout as Socket, child.stderr as Socket];
    for (const pipe of this.#pipes) {
      pipe.setEncoding('utf8').unref();
      pipe.on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-MAX_OUTPUT_CHARACTERS);
      });
    }
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** What it has printed so far. */
  get output(): string {
    return this.#output;
  }

  /**
   * Waits until `obstacle` finds nothing more to wait for. Rejects with the server's output if it
   * ends first, and with the last obstacle after `WAIT_LIMIT_MS`.
   */
  async waitWhile(obstacle: () => Promise<string | undefined>): Promise<void> {
    const startedAt = performance.now();
    while (this.isRunning) {
      const reason = await obstacle();
      if (reason === undefined) return;
      const waitedMs = performance.now() - startedAt;
      if (waitedMs > WAIT_LIMIT_MS)
        throw new Error(`taosd is not ready after ${WAIT_LIMIT_MS / 1000} s: ${reason}`);
      await sleep(Math.min(MAX_POLL_MS, MIN_POLL_MS + waitedMs / 10));
    }
    const status = (await this.ended()) ?? this.#child.signalCode;
    const message = `taosd ended with ${status}: ${this.#output.trimEnd()}`;
    if (message.includes('is in use by another program')) throw new PortTakenError(message);
    throw new Error(message);
  }

  /** Resolves with the exit code (null: ended by a signal) when it has ended and `output` is complete. */
  ended(): Promise<number | null> {
    this.#child.ref();
    for (const pipe of this.#pipes) if (!pipe.destroyed) pipe.ref();
    return this.#closed;
  }

  /** Sends a signal and resolves like `ended`, or with null if it had ended before. */
  async stop(signal: NodeJS.Signals): Promise<number | null> {
    if (!this.isRunning) return null;
    this.#child.kill(signal);
    return this.ended();
  }
}
