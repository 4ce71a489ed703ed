/**
 * Checks that the options of TDengine 2.1.2 are accepted, and that errors name the bad argument.
 */
import { expect, test } from 'vitest';
import { parseArguments } from './arguments.ts';

test('uses the defaults of TDengine 2.1.2', () => {
  expect(parseArguments([])).toMatchObject({ kind: 'run', port: 6042, logDir: '/var/log/taos' });
});

test('accepts option values attached or separate', () => {
  expect(parseArguments(['-p7042', '-g', '/l', '-d', '135', '-D', '/v', '-c', '/c'])).toEqual({
    kind: 'run',
    port: 7042,
    logDir: '/l',
    dataDir: '/v',
    debugFlag: 135,
    configPath: '/c',
  });
});

test.each([
  ['-p 0', 'option -p: 0 is not an integer from 1 to 65535'],
  ['-p x', 'option -p: x is not an integer from 1 to 65535'],
  ['-d 256', 'option -d: 256 is not an integer from 0 to 255'],
  ['-x', 'unknown option -x'],
  ['-g', 'option -g needs a value'],
])('%s is refused: %s', (line, message) => {
  expect(() => parseArguments(line.split(' '))).toThrow(message);
});
