/**
 * Runs the `taos` shell for tests, either to completion with pipes or on a pseudo-terminal from
 * `script` (bsdutils, on every Debian). Each user gets a temporary home folder, so that no real
 * history file is touched.
 */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { until } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Server } from './harness.ts';

const program = path.resolve(
  path.dirname(fileURLToPath(import.meta.url)),
  '../../taos/bin/taos.mjs',
);

/** The output and exit status of a run. */
export interface Run {
  readonly out: string;
  readonly err: string;
  readonly status: number | null;
}

/** A shell user, with a home folder and the configuration of one server. */
export class ShellUser {
  readonly home = mkdtempSync(path.join(tmpdir(), 'tdnode-home-'));
  readonly #config: string;
  readonly #terminals: Terminal[] = [];

  constructor(taosd: Server) {
    this.#config = path.join(taosd.dir, 'cfg');
  }

  /** Runs `taos` with `words`, and `input` as standard input if any. */
  async run(words: readonly string[], input = ''): Promise<Run> {
    const child = spawn(process.execPath, [program, ...this.#words(words)], { env: this.#env() });
    let [out, err] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text));
    child.stdin.end(input);
    const status = await new Promise<number | null>((resolve) => child.once('close', resolve));
    return { out, err, status };
  }

  /** Opens `taos` at a terminal of 160 columns. */
  open(words: readonly string[] = []): Terminal {
    const quoted = [process.execPath, program, ...this.#words(words)].map((word) => `'${word}'`);
    const command = `stty cols 160 rows 40; exec ${quoted.join(' ')}`;
    const env = { ...this.#env(), TERM: 'xterm', SHELL: '/bin/sh' };
    const terminal = new Terminal(spawn('script', ['-qfec', command, '/dev/null'], { env }));
    this.#terminals.push(terminal);
    return terminal;
  }

  dispose(): void {
    for (const terminal of this.#terminals) terminal.kill();
    rmSync(this.home, { recursive: true, force: true });
  }

  #words(words: readonly string[]): readonly string[] {
    return words.includes('-c') ? words : ['-c', this.#config, ...words];
  }

  #env(): NodeJS.ProcessEnv {
    return { ...process.env, HOME: this.home, TZ: 'UTC' };
  }
}

/** An interactive shell session on a pseudo-terminal. */
export class Terminal {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<number | null>;
  #out = '';
  #read = 0;
  #hasEnded = false;

  constructor(child: ChildProcessWithoutNullStreams) {
    this.#child = child;
    this.#ended = new Promise((resolve) => child.once('close', resolve));
    child.stdout.setEncoding('utf8').on('data', (text: string) => (this.#out += text));
    child.once('close', () => (this.#hasEnded = true));
  }

  /** Types keys. Send Tab on its own, or readline treats it as pasted text. */
  type(keys: string): void {
    this.#child.stdin.write(keys);
  }

  /**
   * Types a line and Enter, waits for `answer` and the next prompt, and returns the output in
   * between.
   */
  async enter(line: string, answer = 'Query OK'): Promise<string> {
    this.type(`${line}\r`);
    const before = await this.readTo(answer);
    return before + answer + (await this.readTo('taos> '));
  }

  /**
   * Waits until `text` appears in the unread output, and returns what precedes it, without escape
   * sequences.
   */
  async readTo(text: string): Promise<string> {
    const unread = (): string => this.#out.slice(this.#read);
    const expectShown = (): void =>
      expect(
        unread().includes(text),
        `${JSON.stringify(text)} in ${JSON.stringify(unread().slice(-2000))}`,
      ).toBe(true);
    await until(() => (this.#hasEnded ? undefined : expectShown()));
    expectShown();
    const before = unread().slice(0, unread().indexOf(text));
    this.#read += before.length + text.length;
    return plain(before);
  }

  /** Resolves with the exit status. */
  ended(): Promise<number | null> {
    return this.#ended;
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

/** Removes escape sequences and normalizes line endings. */
function plain(text: string): string {
  // eslint-disable-next-line no-control-regex
  return text.replaceAll(/\x1b\[[?\d;]*[a-zA-Z]/g, '').replaceAll('\r\n', '\n');
}
