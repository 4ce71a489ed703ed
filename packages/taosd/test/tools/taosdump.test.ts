/** taosdump is killed during a dump from one server, and during the restore into another. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { runTool, startTool } from '../run-tool.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'taosdump-'));
let from: Taosd;
let to: Taosd;
beforeAll(async () => {
  from = await startTaosd({ minTablesPerVnode: 40, maxVgroupsPerDb: 3 });
  to = await startTaosd();
});
afterAll(async () => {
  await from.dispose();
  await to.dispose();
  rmSync(folder, { recursive: true });
});

const at = (dnode: Taosd): string[] => ['-h', 'localhost', '-P', String(dnode.port)];
const dump = (...words: string[]) => runTool('taosdump', words, folder);
const start = (...words: string[]) => startTool('taosdump', words, folder);

async function fill(db: string, tables: number, rows: number): Promise<void> {
  const words = ['-d', db, '-t', String(tables), '-n', String(rows), '-y'];
  await runTool('taosdemo', [...at(from), ...words], folder);
}

/** Returns the completed files of a dump. */
function filesIn(name: string): string[] {
  const file = path.join(folder, name, 'progress.jsonl');
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => (JSON.parse(line) as { file: string }).file);
}

test('a killed dump or restore resumes', async () => {
  await fill('killed', 40, 5000);
  const out = [...at(from), '-o', 'killed', '-t', '2', '-T', '2', 'killed'];
  await killWhen(out, () => filesIn('killed').length >= 4);
  const whole = filesIn('killed');
  expect((await start('-i', 'killed', '--check').result).err).toMatch(
    /is incomplete; repeat the dump command/,
  );
  const other = await start(...at(from), '-o', 'killed', '-t', '3', 'killed').result;
  expect(other.err).toContain('was started with other options');
  const { out: printed } = await dump(...out);
  expect(printed).toMatch(/^resuming the dump of /);
  expect(filesIn('killed').slice(0, whole.length)).toEqual(whole);
  expect(filesIn('killed')).toHaveLength(21);

  const state = path.join(folder, 'state');
  const into = [...at(to), '-i', 'killed', '-T', '2', '-B', '500', '--state', state];
  await killWhen(
    into,
    () => existsSync(state) && readFileSync(state, 'utf8').split('\n').length > 3,
  );
  const wasInterrupted = existsSync(state);
  expect((await dump(...into)).out.startsWith('resuming: ')).toBe(wasInterrupted);
  await dump(...at(to), '-i', 'killed', '--verify');
  expect(existsSync(state)).toBe(false);
});

/** Runs the tool and kills it once `isTrue` holds, unless it has already exited. */
async function killWhen(words: readonly string[], isTrue: () => boolean): Promise<void> {
  const { child, result } = start(...words);
  await until(() => isTrue() || child.exitCode !== null);
  child.kill('SIGKILL');
  await result;
}
