/** Keeps the failures of a test run in a file that no later run overwrites. */
import { appendFileSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { inspect, stripVTControlCharacters } from 'node:util';
import type { SerializedError } from 'vitest';
import type { Reporter, TestCase, TestModule, TestSuite } from 'vitest/node';
import { replayCommand } from './simulation/replay-command.ts';

/** This is no constant, because bundles of the simulation load this file, and have no folder. */
function rootFolder(): string {
  return path.resolve(import.meta.dirname, '../../..');
}

/** Where the failures of test runs are kept, and the logs of their servers. */
export function testLogsFolder(): string {
  return path.join(rootFolder(), 'var/test-logs');
}

/** How fast-check's message gives the seed that it has drawn. */
const PROPERTY_SEED = /\{ seed: (-?\d+), path:/u;
/** The name of a test that plays one seed, which its file may have drawn. */
const SEED_AS_NAME = /^seed (\d+)$/u;
/** What Vitest appends to the paths of test files in stacks. */
const MODULE_VERSION = /\?vitest=\d+/gu;

/** A path for the failures of a run that begins now. */
export function newFailureFile(): string {
  const time = new Date().toISOString().replaceAll(':', '-');
  return path.join(testLogsFolder(), `failures-${time}-${process.pid}.txt`);
}

/** The last line of a run with failures. */
export function describeFailureFile(file: string): string {
  return `the failures and their replay commands are kept in ${file}`;
}

/** A reporter for Vitest. It writes each failure at once, so a run that is killed keeps them too. */
export class FailureLog implements Reporter {
  /** Undefined until this run has a failure. */
  #file: string | undefined;

  onTestCaseResult(test: TestCase): void {
    const { state, errors = [] } = test.result();
    if (state !== 'failed') return;
    this.#keep(test.module, test.fullName, errors, namedSeedOf(test));
  }

  onTestSuiteResult(suite: TestSuite): void {
    this.#keep(suite.module, `${suite.fullName} (a hook)`, suite.errors());
  }

  onTestModuleEnd(module: TestModule): void {
    this.#keep(module, '(loading the file, or a hook)', module.errors());
  }

  onTestRunEnd(_modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    for (const error of unhandled) {
      const file = typeof error['VITEST_TEST_PATH'] === 'string' ? error['VITEST_TEST_PATH'] : '';
      this.#keep({ moduleId: file }, '(an unhandled error)', [error]);
    }
    if (this.#file !== undefined) process.stdout.write(`${describeFailureFile(this.#file)}\n`);
    this.#file = undefined;
  }

  #keep(
    { moduleId }: Pick<TestModule, 'moduleId'>,
    name: string,
    errors: readonly SerializedError[],
    drawn: NodeJS.ProcessEnv = {},
  ): void {
    if (errors.length === 0) return;
    const file = moduleId === '' ? '' : path.relative(rootFolder(), moduleId);
    const details = errors.map(describeError).join('\n').replaceAll(MODULE_VERSION, '');
    const variables = { ...process.env, ...drawn, ...propertySeedIn(details) };
    const lines = [
      `file: ${file || 'unknown'}`,
      `test: ${name}`,
      `time: ${new Date().toISOString()}`,
      `replay: ${replayCommand(file, variables)}`,
      details,
    ];
    // scripts/test.mjs gives all its steps one file.
    this.#file ??= process.env['TDNODE_FAILURES'] || newFailureFile();
    mkdirSync(path.dirname(this.#file), { recursive: true });
    appendFileSync(this.#file, `${lines.join('\n')}\n\n`);
  }
}

function namedSeedOf({ name, project }: TestCase): NodeJS.ProcessEnv {
  const seed = SEED_AS_NAME.exec(name)?.[1];
  // The course of a simulated file depends on its first seed, and on all its earlier tests.
  if (seed === undefined || project.name === 'simulated') return {};
  return { TDNODE_SEED: seed, TDNODE_CASES: '1' };
}

function propertySeedIn(details: string): NodeJS.ProcessEnv {
  const seed = PROPERTY_SEED.exec(details)?.[1];
  return seed === undefined ? {} : { TDNODE_PROPERTY_SEED: seed };
}

/** The message shortens the compared values, and `until` has its last failure as the cause. */
function describeError({
  name = 'Error',
  message,
  stack = '',
  diff,
  cause,
}: SerializedError): string {
  const lines = stack.includes(message) && stack !== '' ? [stack] : [`${name}: ${message}`, stack];
  if (typeof diff === 'string') lines.push(stripVTControlCharacters(diff));
  if (isError(cause)) lines.push(`caused by ${describeError(cause)}`);
  else if (cause !== undefined) lines.push(`caused by ${inspect(cause)}`);
  return lines.join('\n');
}

function isError(value: unknown): value is SerializedError {
  return typeof value === 'object' && value !== null && 'message' in value;
}
