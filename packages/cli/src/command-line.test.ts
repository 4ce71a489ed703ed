import { expect, test } from 'vitest';
import { helpText, parseCommandLine } from './command-line.ts';
import type { Program } from './program.ts';

const program = {
  name: 'tool',
  usage: ['[options]', '-r'],
  options: {
    port: { flags: '-P, --port <port>', help: 'server port', range: [1, 99], default: 7 },
    text: { flags: '-s, --text <text>', help: 'statements', aliases: ['--old_text <text>'] },
    password: { flags: '-p, --password [password]', help: 'password' },
    role: { section: 'Other', flags: '-n <role>', help: 'role', choices: ['a', 'b'] },
    raw: { flags: '-r, --raw', help: 'raw output' },
    pretty: { flags: '-pp', help: 'pretty output' },
    help: { flags: '-?, --help', help: 'this help' },
  },
} as const satisfies Program;

const parse = (line: string) => parseCommandLine(program, line.split(' '));

test.each([
  ['-r', 'port', 7],
  ['-P8', 'port', 8],
  ['-P 0 --port=9', 'port', 9],
  ['-rs -P', 'text', '-P'],
  ['-s --', 'text', '--'],
  ['-s --help', 'text', '--help'],
  ['--old_text=a=b', 'text', 'a=b'],
  ['-p -r', 'password', ''],
  ['-p-r', 'password', '-r'],
  ['-pp', 'password', undefined],
  ['-ppp', 'password', 'pp'],
  ['-nb', 'role', 'b'],
] as const)('%s gives %s the value %s', (line, name, value) => {
  expect(parse(line).get(name)).toBe(value);
});

test.each([
  ['-rx', 'unknown option -x; tool --help lists the options'],
  ['--pasword=secret', 'unknown option --pasword;'],
  ['--raw=1', 'option --raw takes no value'],
  ['-- --port=1', 'unknown option --port'],
  ['-r name', 'unexpected argument name'],
  ['-r --port', 'option --port needs a value'],
  ['-P 1e1', 'option -P/--port: 1e1 is not an integer from 1 to 99'],
  ['--port=', "option -P/--port: '' is not an integer from 1 to 99"],
  ['-n c', 'option -n: c is not one of a, b'],
])('%s is refused: %s', (line, message) => {
  expect(() => [parse(line).get('port'), parse(line).get('role')]).toThrow(message);
});

test('help takes precedence over a syntax error', () => {
  for (const line of ['-x -?', '--help -P']) expect(parse(line).has('help')).toBe(true);
});

test('operands keep their order, also as the value of a switch', () => {
  const words = ['a', '--raw=b', '-P', '3', 'c', '-'];
  const given = parseCommandLine({ ...program, takesOperands: true }, words);
  expect(given.operands).toEqual(['a', 'b', 'c', '-']);
  expect([given.has('raw'), given.get('port')]).toEqual([true, 3]);
});

test('help has sections, defaults and choices, and no aliases', () => {
  expect(helpText(program)).toBe(`Usage: tool [options]
       tool -r

Options:
  -P, --port <port>          server port (default: 7)
  -s, --text <text>          statements
  -p, --password [password]  password

Other:
  -n <role>                  role: a, b
  -r, --raw                  raw output
  -pp                        pretty output
  -?, --help                 this help
`);
});
