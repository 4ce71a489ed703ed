/** The command line is parsed as argp would parse it. */
import { expect, test } from 'vitest';
import { parseArguments } from './arguments.ts';

const base = {
  user: 'root',
  password: 'taosdata',
  threads: 5,
  packetBytes: 1000,
  isCheck: false,
  isDump: false,
  isRawTime: false,
  isDryRun: false,
  isStrict: false,
};

test.each([
  ['', {}],
  ['-h h1 -P 6130', { host: 'h1', port: 6130 }],
  ['-hh1 -P6130', { host: 'h1', port: 6130 }],
  ['--host=h1 --port 6130', { host: 'h1', port: 6130 }],
  ['-usys -psecret', { user: 'sys', password: 'secret' }],
  ['-p secret', { password: 'secret' }],
  ['-p -d db', { password: { ask: true }, database: 'db' }],
  ['--password=a=b', { password: 'a=b' }],
  ['--password', { password: { ask: true } }],
  ['-rs quit', { isRawTime: true, commands: 'quit' }],
  ['-f x.sql --strict', { file: 'x.sql', isStrict: true }],
  ['-D dump -T 8', { directory: 'dump', threads: 8 }],
  [
    '-n startup -l 100 -t Asia/Shanghai',
    { netRole: 'startup', packetBytes: 100, timezone: 'Asia/Shanghai' },
  ],
  ['-k 1 -c /x -C', { isCheck: true, configPath: '/x', isDump: true }],
])('taos %s', (words, expected) => {
  const command = parseArguments(words.split(' ').filter((word) => word !== ''));
  expect(command).toEqual({ kind: 'run', arguments: { ...base, ...expected } });
});

test.each([
  ['-V', { kind: 'version' }],
  ['--help', { kind: 'help' }],
  ['-h h1 -?', { kind: 'help' }],
])('taos %s selects another command', (words, expected) => {
  expect(parseArguments(words.split(' '))).toEqual(expected);
});

test.each([
  ['-x', 'unknown option -x; taos --help lists the options'],
  ['--hots h1', 'unknown option --hots'],
  ['-h', 'option -h needs a value'],
  ['-P 66000', 'option -P/--port: 66000 is not an integer from 1 to 65535'],
  ['-n ping', 'option -n/--netrole: ping is not one of client, server, rpc, startup, sync'],
  ['--strict=1', 'option --strict takes no value'],
  ['h1', 'unexpected argument h1'],
  ['-A x', '-A is not supported: use -u and -p'],
])('taos %s is refused', (words, message) => {
  expect(() => parseArguments(words.split(' '))).toThrow(message);
});
