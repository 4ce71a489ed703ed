import { defaultConfig } from '@tdnode/common';
import { expect, test } from 'vitest';
import { placesOfOriginal } from './copied-folder.ts';

const stored = [
  { dnodeId: 1, endPoint: 'h1:6030' },
  { dnodeId: 2, endPoint: 'h2:6030' },
];

test.each([
  ['an ordinary restart', 'h2', true, 'h1:6030', []],
  ['a name in capitals', 'H2', true, 'H1:6030', []],
  ['a new name', 'h9', true, 'h1:6030', ['h2:6030']],
  ['a new name that is its own firstEp', 'h9', true, 'h9:6030', ['h2:6030']],
  ['the same name, which leads to another host', 'h2', false, 'h1:6030', ['h2:6030']],
  ['the same name, and an unknown firstEp', 'h2', true, 'other:6030', ['other:6030']],
])('where dnode 2 looks for its original after %s', (_, fqdn, isFqdnLocal, firstEp, wanted) => {
  const config = { ...defaultConfig(), fqdn, serverPort: 6030, firstEp, secondEp: `${fqdn}:6030` };
  expect(placesOfOriginal({ config, isFqdnLocal }, 2, stored)).toEqual(wanted);
});
