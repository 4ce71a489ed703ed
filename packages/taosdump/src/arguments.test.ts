import { expect, test } from 'vitest';
import { parseArguments } from './arguments.ts';

const parse = (line: string) => parseArguments(line.split(' ').filter((word) => word !== ''));

test('a database and some of its tables', () => {
  expect(parse('-o out db T1 t2')).toMatchObject({
    kind: 'out',
    folder: 'out',
    databases: ['db'],
    tables: ['t1', 't2'],
    threads: 5,
    format: 'parquet',
    resultFile: './dump_result.txt',
  });
});

test.each([
  ['-D a,b', ['a', 'b']],
  ['-D a b', ['a', 'b']],
  ['--databases=a,b', ['a', 'b']],
  ['-Da -D b', ['a', 'b']],
  ['-D -s a b', ['a', 'b']],
  ['-A', undefined],
  ['--all-databases=true', undefined],
])('%s names databases', (line, databases) => {
  expect(parse(`${line} -o x`)).toMatchObject({ kind: 'out', databases, tables: undefined });
});

test('long and short options, with attached or separate values', () => {
  const wanted = { host: 'h1', port: 7030, user: 'u', password: 'p w' };
  expect(parseArguments(['-h', 'h1', '-P7030', '-uu', '--password=p w', '-A'])).toMatchObject({
    connection: wanted,
  });
  expect(
    parseArguments(['--host', 'h1', '--port', '7030', '--user', 'u', '-p', 'p w', '-A']),
  ).toMatchObject({ connection: wanted });
});

test('restore options, limits, check and verify', () => {
  expect(parse('-i x -B 100 -L 65480 -T 2')).toMatchObject({
    kind: 'in',
    rowsPerStatement: 100,
    maxSqlBytes: 65_480,
    threads: 2,
    databases: undefined,
  });
  expect(parse('-i x --verify db')).toMatchObject({ kind: 'verify', databases: ['db'] });
  expect(parse('-i x --check')).toMatchObject({ kind: 'check' });
});

test('table selection and renames for a restore', () => {
  expect(parse('-i x --tables A,b -W d=e|d.`T.1`=u -W f=`G=`')).toMatchObject({
    tables: ['a', 'b'],
    renames: [
      { db: 'd', table: undefined, name: 'e' },
      { db: 'd', table: 'T.1', name: 'u' },
      { db: 'f', table: undefined, name: 'G=' },
    ],
  });
});

test.each([
  ['-i x -W d', 'expected <database>=<name>'],
  ['-i x -W d.t=e.u', 'expected <database>=<name>'],
  ['-i x -W d=e,d=f', 'renamed twice'],
  ['-A -W d=e', 'need a dump folder'],
  ['-A --rest host:6041', 'expected a URL'],
  ['-A -o x --move', 'needs a source'],
  ['-A --rest http://h --move', 'needs a folder'],
  ['-i x --rest http://h', 'cannot go with -i'],
  ['', 'specify what to dump'],
  ['-i a -o b', '-i (restore) and -o (dump) cannot be combined'],
  ['--verify', '--verify and --check need a dump folder'],
  ['-Z', 'unknown option -Z'],
  ['--what', 'unknown option --what'],
  ['-sx -A', 'unknown option -x'],
  ['-A -T 0', 'option -T/--thread-num: 0 is not an integer from 1 to 256'],
  ['-A -S', 'option -S needs a value'],
  ['-A -e GBK', '-e GBK: dumps are UTF-8'],
  ['-A -v', '-v: Avro is not supported'],
])('%s is refused: %s', (line, message) => {
  expect(() => parse(line)).toThrow(message);
});
