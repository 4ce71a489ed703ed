/** The command line. */
import { expect, test } from 'vitest';
import { parseArguments } from './arguments.ts';

test.each([
  ['', { kind: 'run', configPath: '/etc/taos', isExplicit: false }],
  ['-c /x', { kind: 'run', configPath: '/x', isExplicit: true }],
  ['-c/x', { kind: 'run', configPath: '/x', isExplicit: true }],
  ['-C -c /x', { kind: 'dump', configPath: '/x', isExplicit: true }],
  ['-c /x --check', { kind: 'check', configPath: '/x', isExplicit: true }],
  ['--check-config -c /x', { kind: 'checkConfig', configPath: '/x', isExplicit: true }],
  ['--repair -c /x', { kind: 'repair', configPath: '/x', isExplicit: true }],
  [
    '--take-over h1:6030 --yes',
    {
      kind: 'takeOver',
      configPath: '/etc/taos',
      isExplicit: false,
      gone: 'h1:6030',
      isConfirmed: true,
    },
  ],
  [
    '--reset-root-password',
    { kind: 'resetRootPassword', configPath: '/etc/taos', isExplicit: false },
  ],
  ['-V', { kind: 'version' }],
  ['--help', { kind: 'help' }],
])('taosd %s', (line, command) => {
  expect(parseArguments(line === '' ? [] : line.split(' '))).toEqual(command);
});

test.each([
  ['--take-over', 'option --take-over needs a value'],
  ['--probe up', 'option --probe: up is not one of healthy, ready'],
  ['-c', 'option -c needs a value'],
  ['-x', 'unknown option -x'],
  ['start', 'unexpected argument start'],
])('taosd %s is refused', (line, message) => {
  expect(() => parseArguments(line.split(' '))).toThrow(message);
});
