import { expect, test } from 'vitest';
import { parseArguments } from './arguments.ts';
import type { InsertJob } from './job.ts';

function insertJob(line: string): InsertJob {
  const command = parseArguments(line.split(' ').filter((word) => word !== ''));
  if (command.kind !== 'job' || command.job.kind !== 'insert') throw new Error(command.kind);
  return command.job;
}

test('the default job has 10,000 meters with 10,000 rows each', () => {
  const job = insertJob('');
  const [database] = job.databases;
  expect(database).toMatchObject({
    name: 'test',
    drop: true,
    options: [
      ['replica', 1],
      ['keep', 36_500],
    ],
  });
  expect(database?.tables[0]).toMatchObject({
    supertable: 'meters',
    prefix: 'd',
    childCount: 10_000,
    insertRows: 10_000,
    startMs: 1_500_000_000_000,
    via: 'taosc',
  });
  expect(database?.tables[0]?.columns.map(({ name, type }) => `${name} ${type}`)).toEqual([
    'current FLOAT',
    'voltage INT',
    'phase FLOAT',
  ]);
  expect(job).toMatchObject({ threads: 10, rowsPerRequest: 30_000, needsConfirmation: true });
});

test('-b gives the column types and -l their number, padded with INT', () => {
  const columns = (line: string) =>
    insertJob(line).databases[0]!.tables[0]!.columns.map(
      ({ name, type, width }) => `${name} ${type} ${width}`,
    );
  expect(columns('-b int,Binary -w 20')).toEqual(['col0 INT 20', 'col1 BINARY 20']);
  expect(columns('-b float -l 3')).toEqual(['col0 FLOAT 16', 'col1 INT 16', 'col2 INT 16']);
  expect(columns('-b float,float,bool -l 2')).toHaveLength(2);
});

test('with -p or -P, a number is the port and anything else the password', () => {
  expect(insertJob('-P 6030 -p secret').connection).toMatchObject({
    port: 6030,
    password: 'secret',
  });
  expect(insertJob('-p 7030 -P secret').connection).toMatchObject({
    port: 7030,
    password: 'secret',
  });
  expect(insertJob('-psecret').connection).toMatchObject({ port: 6030, password: 'secret' });
  expect(insertJob('--password 123').connection).toMatchObject({ password: '123' });
});

test('the ignored options of 2.1.2 are not read as -p or -q with a value', () => {
  expect(insertJob('-pp -gg -qt 5 -g -q 1')).toEqual(insertJob(''));
});

test('a value may be attached to its option', () => {
  expect(insertJob('-T4 -t10 -n5 -y')).toMatchObject({ threads: 4, needsConfirmation: false });
});

test.each([
  ['-Z', 'unknown option -Z; taosdemo --help lists the options'],
  ['test', 'unexpected argument test; taosdemo --help lists the options'],
  ['-t', 'option -t needs a value'],
  ['-t many', 'option -t: many is not an integer from 1 to 9007199254740991'],
  ['-T 0', 'option -T: 0 is not an integer from 1 to 1000'],
  ['-a 4', 'option -a: 4 is not an integer from 1 to 3'],
  [
    '-b INT,JSON',
    '-b: JSON is not one of BOOL, TINYINT, SMALLINT, INT, BIGINT, FLOAT, DOUBLE, BINARY, NCHAR, TIMESTAMP',
  ],
  ['-I stmt', '-I: stmt (prepared statements) is not supported; use taosc or rest'],
])('%s is refused: %s', (line, message) => {
  expect(() => insertJob(line)).toThrow(message);
});

test('-f names a job file, and other options override it', () => {
  expect(parseArguments(['-f', 'a.json', '-y', '--seed', '7'])).toEqual({
    kind: 'file',
    file: 'a.json',
    overrides: { answersYes: true, seed: 7, watchesVgroups: false },
  });
  expect(parseArguments(['--help'])).toEqual({ kind: 'help' });
  expect(parseArguments(['-V'])).toEqual({ kind: 'version' });
});
