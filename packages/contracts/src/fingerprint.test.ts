/** A level must not change after its release: dnodes of two builds would misread each other. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allCalls, describeCall, describeSent, describeStored } from './fingerprint.ts';
import { BUILD_LEVEL, Level, OLDEST_LEVEL } from './levels.ts';
import { status } from './services/status.ts';

// If the entry of a released level fails, give the addition a later level instead of editing the entry.
const STORED = {
  35: '1d724542e89bba6a', // released in 0.2.0
  36: '7e0716e50b4975ea', // released in 0.3.0
  37: '21f9688d11b29a0e', // released in 0.4.0
  38: '2fd6987f5fa201ad', // released in 0.5.0
  39: 'e6640df6e5c8b1e4', // released in 0.6.0
  40: '90045baddf7cd67d', // released in 0.7.0
  41: '3a4c817d403d0dcd',
};
const SENT = {
  40: '1dec3c75c4a8263f', // released in 0.7.0
  41: '67063e7075ed58ec',
};

function fingerprintOf(lines: readonly string[]): string {
  return createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, 16);
}

const levelsFrom = (first: number): number[] =>
  Array.from({ length: BUILD_LEVEL - first + 1 }, (_, i) => first + i);

test.each(levelsFrom(Level.base))('what is stored at level %i is unchanged', (level) => {
  expect(fingerprintOf(describeStored(level))).toBe(STORED[level]);
});

test.each(levelsFrom(OLDEST_LEVEL))('what is sent at level %i is unchanged', (level) => {
  expect(fingerprintOf(describeSent(level))).toBe(SENT[level]);
});

test('a report keeps its older layouts, in which a dnode of 0.7.0 joins and an older one is refused', () => {
  const layouts = levelsFrom(Level.base).slice(0, OLDEST_LEVEL - Level.base);
  expect(fingerprintOf(layouts.map((level) => describeCall(status, level)))).toBe(
    '70d9f149ffad5063',
  );
});

test('the manual lists every feature with its level', () => {
  const page = readFileSync(
    new URL('../../../docs/internals/protocols/levels.md', import.meta.url),
    'utf8',
  );
  const rows = [...page.matchAll(/^\| (\d+) \| `(\w+)` \|/gm)];
  expect(Object.fromEntries(rows.map(([, level, name]) => [name, Number(level)]))).toEqual(Level);
});

test('every call has a unique path that the manual documents', () => {
  const page = readFileSync(
    new URL('../../../docs/internals/protocols/rpc.md', import.meta.url),
    'utf8',
  );
  expect(new Set(allCalls.map(({ name, since }) => `${name}/${since}`)).size).toBe(allCalls.length);
  expect(allCalls.map(({ name }) => name).filter((name) => !page.includes(`\`${name}\``))).toEqual(
    [],
  );
});

test('stream frames have no levels, since their level is not transmitted', () => {
  expect(
    allCalls
      .flatMap((call) => ('frames' in call ? call.frames : []))
      .flatMap(({ levels }) => levels),
  ).toEqual([]);
});
