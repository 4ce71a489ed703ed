/**
 * Runs the tutorials under docs/start line by line on lab machines, and compares the documented
 * output. The Markdown is the only source of commands and expected output; testkit's
 * `parseTutorial` defines which blocks count and what is ignored. Each section is a test.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  matchesOutput,
  parseTutorial,
  until,
  isFull,
  skipUnless,
  type Command,
  type Step,
} from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Machines, NEEDS_MACHINES, hasOverlays, hasSystemd } from './lab-machine.ts';
import { hasLab } from './lab.ts';
import { hasMosquitto } from '../transfers/mosquitto.ts';

const docs = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../../../docs/start');
const canRun = hasLab && hasOverlays() && hasSystemd();

/** Runs the commands of a page. */
class Reader {
  readonly #machines: Machines;
  /** The last `use …;` sent to the shell, which also applies to later blocks. */
  #use = '';

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  async follow(step: Step): Promise<void> {
    if (step.kind === 'settings') {
      this.#machines.configure(step.host, step.file, step.lines);
      return;
    }
    const check = (): void => {
      const outputs = this.#typeAll(step.commands);
      const isSo = step.commands.every(({ expected }, i) => matchesOutput(expected, outputs[i]!));
      if (!isSo) expect.fail(mismatchText(step, outputs));
    };
    if (step.isRepeated) await until(check);
    else check();
  }

  /** Runs the commands and returns the output of each. */
  #typeAll(commands: readonly Command[]): string[][] {
    const outputs: string[][] = [];
    for (let i = 0; i < commands.length;) {
      const { host, shell, input } = commands[i]!;
      if (shell === undefined) {
        outputs.push(this.#machines.run(host, input).output.split('\n'));
        i++;
        continue;
      }
      const rest = commands.slice(i);
      const end = rest.findIndex((other) => other.shell !== shell || other.host !== host);
      const statements = end === -1 ? rest : rest.slice(0, end);
      const inputs = statements.map((statement) => statement.input);
      outputs.push(...this.#runInShell(host, shell, inputs));
      i += statements.length;
    }
    return outputs;
  }

  /** Runs consecutive statements in one shell session. */
  #runInShell(host: string, shell: string, inputs: readonly string[]): string[][] {
    const before = this.#use === '' ? [] : [this.#use];
    const lines = [...before, ...inputs].map((input) => `${input}\n`).join('');
    const { output } = this.#machines.run(host, `${shell} -f /dev/stdin <<'END'\n${lines}END`);
    this.#use = inputs.findLast((input) => /^use \w+;$/u.test(input)) ?? this.#use;
    const answers = output.split(/^taos> .*\n/gmu).slice(1 + before.length);
    return inputs.map((_, i) => (answers[i] ?? `nothing: ${output}`).split('\n'));
  }
}

/** Formats the expected and the actual output for a failure message. */
function mismatchText(step: Step & { kind: 'console' }, outputs: readonly string[][]): string {
  const texts = step.commands.map(({ host, input, expected }, i) =>
    [`${host}: ${input}`, '--- the page says', ...expected, '--- it printed', ...outputs[i]!].join(
      '\n',
    ),
  );
  return texts.join('\n\n');
}

describe.each([
  { page: 'first-cluster.md', size: 1, first: 'nothing' },
  { page: 'two-node-cluster.md', size: 2, first: 'systemd' },
  { page: 'sensor-to-centre.md', size: 1, first: 'nothing' },
  ...(isFull ? [{ page: 'uneven-data-distribution.md', size: 1, first: 'nothing' } as const] : []),
] as const)('$page', ({ page, size, first }) => {
  const machines = new Machines('tut', first);
  const reader = new Reader(machines);
  beforeAll(async () => {
    if (canRun) await machines.start(size);
  });
  afterAll(async () => {
    if (canRun) await machines.dispose();
  });

  let failed: string | undefined;
  for (const { title, steps } of parseTutorial(readFileSync(path.join(docs, page), 'utf8')))
    test(title, async (context) => {
      skipUnless(context, canRun, NEEDS_MACHINES);
      skipUnless(context, hasMosquitto || page !== 'sensor-to-centre.md', 'there is no mosquitto');
      expect(failed, 'what comes after a failed section means nothing').toBeUndefined();
      failed = title;
      for (const step of steps) await reader.follow(step);
      failed = undefined;
    });
});
