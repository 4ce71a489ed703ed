/** This file runs itself through the project's configuration, and then has tests that fail. */
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { assert, integer, property } from 'fast-check';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { testLogsFolder } from './failure-log.ts';

const ROOT = path.resolve(import.meta.dirname, '../../..');
const FILE = path.relative(ROOT, import.meta.filename);
const IS_INNER_RUN = process.env['FAILS_ON_PURPOSE'] === '1';

/** Returns the file that the run names last. */
function run(command: string): string {
  const env = { PATH: process.env['PATH'], FAILS_ON_PURPOSE: '1' };
  const { stdout } = spawnSync(command, { shell: true, cwd: ROOT, env, encoding: 'utf8' });
  expect(stdout.match(/kept in/gu), stdout).toHaveLength(1);
  const file = /kept in (.+)\n\s*$/u.exec(stdout)?.[1];
  expect(file, stdout).toContain(testLogsFolder());
  onTestFinished(() => rmSync(file!));
  return file!;
}

function entryOf(file: string, name: string): string {
  const entries = readFileSync(file, 'utf8').split(/^(?=file: )/mu);
  return entries.find((entry) => entry.includes(`test: ${name}`)) ?? '';
}

function failingTests(): void {
  test('passes', () => {});
  test('differs', () => expect({ rows: 1 }).toEqual({ rows: 2 }));
  test('seed 41', () => {
    throw new Error('not in time', { cause: new Error('the last reason') });
  });
  test('a property', async () => {
    const refuse = (value: number): void => {
      throw new Error(`has drawn ${value}`);
    };
    await assert(property(integer(), refuse), { endOnFailure: true, unbiased: true });
  });
  test('leaves a rejection', () => void Promise.reject(new Error('nobody waits')));
  describe('a suite', () => {
    beforeAll(() => Promise.reject(new Error('no server')));
    test('never runs', () => {});
  });
}

function keepsFailures(): void {
  const first = run(`TDNODE_MODEL_SEED=3 npx vitest run ${FILE}`);
  const replay = /^replay: (.+)/mu.exec(entryOf(first, 'a property'))![1]!;
  const second = run(`${replay} --reporter=dot`);
  expect(second).not.toBe(first);

  const differs = entryOf(first, 'differs');
  expect(differs).toContain(`file: ${FILE}\n`);
  expect(differs).toContain(`replay: TDNODE_MODEL_SEED=3 npx vitest run ${FILE}\n`);
  expect(differs).toContain('AssertionError: expected { rows: 1 }');
  expect(differs).toContain(`${import.meta.filename}:`);
  expect(differs).toContain('-   "rows": 2');
  expect(entryOf(first, 'seed 41')).toContain('TDNODE_SEED=41 npx');
  expect(entryOf(first, 'seed 41')).toContain('caused by Error: the last reason');
  expect(entryOf(first, 'a suite (a hook)')).toContain('no server');
  expect(entryOf(first, '(an unhandled error)')).toContain('nobody waits');
  expect(entryOf(first, 'passes')).toBe('');
  const drawn = /has drawn -?\d+\n/u.exec(entryOf(first, 'a property'))![0];
  expect(entryOf(second, 'a property')).toContain(drawn);
}

if (IS_INNER_RUN) failingTests();
else test('each run keeps its failures, with commands that replay them', keepsFailures);
