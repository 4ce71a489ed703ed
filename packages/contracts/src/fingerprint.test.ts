/** A level must not change after its release: dnodes of two builds would misread each other. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { allCalls, describeLevel } from './fingerprint.ts';
import { Level } from './levels.ts';

/** If the entry of a released level fails, give the addition a later level instead of editing the entry. */
const FINGERPRINTS: Record<(typeof Level)[keyof typeof Level], string> = {
  35: 'a72fca4a3b555904', // released in 0.2.0
  36: '4bb417e69e8e6eda', // released in 0.3.0
  37: 'cb8efaea3cbd20db', // released in 0.4.0
  38: 'bf7ff5b27774f290', // released in 0.5.0
  39: 'e8a2af0e46cbc258', // released in 0.6.0
  40: '94a0de5635f7928a', // released in 0.7.0
  41: '87bbb3a786e5ef95',
};

test.each([...new Set(Object.values(Level))])('level %i is unchanged', (level) => {
  const fingerprint = createHash('sha256').update(describeLevel(level).join('\n')).digest('hex');
  expect(fingerprint.slice(0, 16)).toBe(FINGERPRINTS[level]);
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
