/** Tests the values, warnings and errors that parsing taos.cfg produces. */
import { expect, test } from 'vitest';
import { formatProblem, defaultConfig, parseConfig } from './load.ts';
import { parameterNames, parameters } from './parameters.ts';

const host = { fqdn: 'h1', timezone: 'Asia/Shanghai', locale: 'en_US.UTF-8' };
const load = (text: string) => parseConfig(text, 'taos.cfg', host);

test('an empty file gives the defaults of the table and of the host', () => {
  const { config, problems } = load('');
  expect(problems).toEqual([]);
  expect(config.serverPort).toBe(6030);
  expect(config.firstEp).toBe('h1:6030');
  expect(config.fqdn).toBe('h1');
  expect(config.timezone).toBe('Asia/Shanghai');
  expect(config.charset).toBe('UTF-8');
  expect(config.ratioOfQueryCores).toBe(1);
});

test.each([
  ['serverPort 7030', 'serverPort', 7030],
  ['  SERVERPORT\t7030  # the port', 'serverPort', 7030],
  ['fqdn a\nfqdn b', 'fqdn', 'b'],
  ['dataDir /d 0 primary', 'dataDir', '/d'],
  ['logDir @/var/my log@', 'logDir', '/var/my log'],
  ['timezone Asia/Shanghai (CST, +0800)', 'timezone', 'Asia/Shanghai'],
  ['timezone UTC-8', 'timezone', 'UTC-8'],
  ['firstEp other', 'firstEp', 'other:6030'],
  ['firstEp other:7030\r', 'firstEp', 'other:7030'],
  ['# serverPort 1', 'serverPort', 6030],
  ['minimalDataDirGB .5', 'minimalDataDirGB', 0.5],
  ['queryBufferSize -1', 'queryBufferSize', -1],
] as const)('%j', (text, name, value) => {
  const { config, problems } = load(text);
  expect(problems).toEqual([]);
  expect(config[name]).toBe(value);
});

test.each([
  ['backupS3Secret SECRET', 'backupS3Secret: unknown'],
  [
    'backupS3SecretKey=SECRET',
    'backupS3SecretKey…: unknown parameter, the line is ignored; did you mean backupS3SecretKey?',
  ],
  ['password: SECRET', 'password…: unknown'],
  ['a3f9SECRET', 'a…: unknown'],
  ['s3://key:SECRET@host/bucket', 's…: unknown'],
  [`backupS3SecretKey ${'SECRET'.repeat(50)}`, 'backupS3SecretKey: at most 256 bytes'],
  [`clusterSecret ${'SECRET'.repeat(500)}`, 'clusterSecret: at most'],
])('a message about a line quotes nothing that may be secret: %#', (line, expected) => {
  const [message] = load(line).problems.map(formatProblem);
  expect(message).toContain(`taos.cfg:1: ${expected}`);
  expect(message).not.toContain('SECRET');
});

test('an unknown name is a warning with the nearest known one', () => {
  const { problems } = load('\nserverprot 6030');
  expect(problems.map(formatProblem)).toEqual([
    'warning: taos.cfg:2: serverprot: unknown parameter, the line is ignored; did you mean serverPort?',
  ]);
});

test('a value out of range keeps the default with a warning', () => {
  const { config, problems, set } = load('cache 0\nfqdn ' + 'x'.repeat(129));
  expect(config.cache).toBe(16);
  expect(config.fqdn).toBe('h1');
  expect(set.size).toBe(0);
  expect(problems.map((p) => [p.level, p.name, p.line])).toEqual([
    ['warning', 'cache', 1],
    ['warning', 'fqdn', 2],
  ]);
  expect(problems[0]?.text).toBe('1 to 128 is allowed, the default 16 stays');
});

test.each(['serverPort abc', 'days 1.5', 'ratioOfQueryCores much', 'timezone Mars/Base'])(
  'a value of the wrong type is an error: %s',
  (text) => expect(load(text).problems.map((p) => p.level)).toEqual(['error']),
);

test.each(['version 3.0', 'arbitrator', 'nonsense'])('a line without effect warns: %s', (text) =>
  expect(load(text).problems.map((p) => p.level)).toEqual(['warning']),
);

test.each(parameterNames.map((name) => [name]))('%s has a default within its range', (name) => {
  const row = parameters[name];
  expect(row.meaning.length).toBeGreaterThan(10);
  if (row.kind === 'text') return;
  expect(row.default).toBeGreaterThanOrEqual(row.min);
  expect(row.default).toBeLessThanOrEqual(row.max);
  const config = load(`${name} ${row.min}`).config;
  expect(config[name]).toBe(row.min);
});

test('defaultConfig applies overrides before deriving values', () =>
  expect(defaultConfig({ serverPort: 1 }).firstEp).toBe('localhost:1'));

test('the legacy alias of httpWorkers is accepted, and the later line wins', () => {
  const machine = { fqdn: 'h', timezone: 'UTC', locale: 'C' };
  const loaded = ['doorThreads 3', 'DOORTHREADS 3\nhttpWorkers 4'].map((text) =>
    parseConfig(text, 'f', machine),
  );
  expect(loaded.map(({ config, problems }) => [config.httpWorkers, problems])).toEqual([
    [3, []],
    [4, []],
  ]);
});

test('a choice is case-insensitive, and any other word is an error', () => {
  const defaults = { fqdn: 'h', timezone: 'UTC', locale: 'C' };
  const { config, problems } = parseConfig('logFormat JSON\nrestfulTls yes', 'taos.cfg', defaults);
  expect(config).toMatchObject({ logFormat: 'json', restfulTls: 'allow' });
  expect(problems).toMatchObject([
    { level: 'error', value: 'yes', text: 'expected allow or require' },
  ]);
});
