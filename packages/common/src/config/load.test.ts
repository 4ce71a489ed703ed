/** Tests the values, warnings and errors that parsing taos.cfg produces. */
import { expect, test } from 'vitest';
import { explainConfig } from './explain.ts';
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
  ['timezone EST5EDT', 'timezone', 'EST5EDT'],
  ['timezone Etc/GMT+8', 'timezone', 'Etc/GMT+8'],
  ['firstEp [::1]:6030', 'firstEp', '[::1]:6030'],
  ['firstEp other', 'firstEp', 'other:6030'],
  ['firstEp other:7030\r', 'firstEp', 'other:7030'],
  ['# serverPort 1', 'serverPort', 6030],
  ['minimalDataDirGB .5', 'minimalDataDirGB', 0.5],
  ['queryBufferSize -1', 'queryBufferSize', -1],
  ['dataDir /d 0', 'dataDir', '/d'],
  ['dataDir = /srv/taos', 'dataDir', '/srv/taos'],
  ['dataDir="/srv/my #1" 0 1', 'dataDir', '/srv/my #1'],
  ['keep =365# a year', 'keep', 365],
  ['keep\u00a02 Years', 'keep', 730],
  ['keep 48h', 'keep', 2],
  ['backupKeep 30 days', 'backupKeep', 2_592_000],
  ["backupKeep= '1.1 h'", 'backupKeep', 3960],
  ['backupInterval 5m', 'backupInterval', 300],
  ['logKeepDays -2w', 'logKeepDays', -14],
  ['fsync 3 s', 'fsync', 3000],
  ['cache 32(Mb)', 'cache', 32],
  ['memoryLimit 1.2Gi', 'memoryLimit', 1229],
  ['queryBufferSize 2 GB', 'queryBufferSize', 2048],
  ['minimalDataDirGB 512M', 'minimalDataDirGB', 0.5],
  ['backupRate 256 kB/s', 'backupRate', 0.25],
  ['timezone @Europe/Berlin (CET, +0100)@', 'timezone', 'Europe/Berlin'],
  ['backupS3SecretKey=a=b@c==', 'backupS3SecretKey', 'a=b@c=='],
  ['clusterSecret = @@@a #b@@@', 'clusterSecret', '@a #b@'],
  ['clusterSecret "a"', 'clusterSecret', '"a"'],
  ['clusterSecret =a', 'clusterSecret', '=a'],
] as const)('%j', (text, name, value) => {
  const { config, problems } = load(text);
  expect(problems).toEqual([]);
  expect(config[name]).toBe(value);
});

test.each([
  ['backupS3Secret SECRET', 'backupS3Secret: unknown'],
  [
    'backupS3SecretKey:SECRET',
    'backupS3SecretKey…: unknown parameter, the line is ignored; did you mean backupS3SecretKey?',
  ],
  ['backupS3Secret=SECRET', 'backupS3Secret: unknown'],
  ['clusterSecret SECRET SECRET', 'clusterSecret: the text after the first word is ignored'],
  ['clusterSecret SECRET#SECRET', 'clusterSecret: the value ends at #'],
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

test.each(['dataDir', 'logDir', 'listenHost'])('a %s that is too long is an error', (name) => {
  expect(load(`${name} ${'x'.repeat(300)}`).problems).toMatchObject([
    { level: 'error', name, text: expect.stringContaining('bytes are allowed') },
  ]);
});

test.each(['1', '2', '1 0', '2 1'])('dataDir /cold %s is used, and is no tier', (suffix) => {
  const { dataDirs, problems } = load(`dataDir /hot 0 1\ndataDir /cold ${suffix}`);
  expect(dataDirs.map(({ folder }) => folder)).toEqual(['/hot', '/cold']);
  expect(problems).toMatchObject([
    { level: 'warning', line: 2, text: expect.stringContaining(`level ${suffix[0]} is no tier`) },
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
  expect(problems[0]?.text).toBe('1 to 128 MB is allowed, the default 16 stays');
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
  const withUnit = load(`${name} = ${row.max} ${row.unit ?? ''}`);
  expect(withUnit).toMatchObject({ config: { [name]: row.max }, problems: [] });
  expect(load(`${name} ${row.max} more`).problems).toHaveLength(1);
});

test('defaultConfig applies overrides before deriving values', () =>
  expect(defaultConfig({ serverPort: 1 }).firstEp).toBe('localhost:1'));

test.each([
  ['doorThreads 3', 'warning', 'write httpWorkers'],
  ['postgresResults postgres', 'warning', 'remove the line'],
  ['postgresResults 0.3', 'error', 'test your programs on release 0.7.0'],
  ['POSTGRESRESULTS = "0.3"', 'error', 'test your programs on release 0.7.0'],
])('the removed parameter in %s says what to do', (line, level, advice) => {
  const { problems, set } = load(line);
  expect(problems).toMatchObject([{ level, text: expect.stringContaining(advice) }]);
  expect(set.size).toBe(0);
});

test.each(['39', '34', '0', '-1', '39 # the way back'])(
  'maxFeatureLevel %s is an error that names both ways to upgrade',
  (value) => {
    expect(load(`maxFeatureLevel ${value}`).problems).toMatchObject([
      { level: 'error', text: expect.stringMatching(/through release 0\.7\.0.*stop all dnodes/u) },
    ]);
  },
);

test('a choice is case-insensitive, and any other word is an error', () => {
  const defaults = { fqdn: 'h', timezone: 'UTC', locale: 'C' };
  const { config, problems } = parseConfig('logFormat JSON\nrestfulTls yes', 'taos.cfg', defaults);
  expect(config).toMatchObject({ logFormat: 'json', restfulTls: 'allow' });
  expect(problems).toMatchObject([
    { level: 'error', value: 'yes', text: 'expected allow or require' },
  ]);
});

test.each([
  ['keep 36 500', '"500" is not understood'],
  ['keep 36 hours', 'is 1.5 days'],
  ['backupKeep 6 months', '"months" is not understood'],
  ['backupKeep 6m', 'm could be minutes or months'],
  ['backupKeep 1d 12h', '"12h" is not understood'],
  ['backupKeep 10 GB', '"GB" is not understood'],
  ['dropGrace 2 years', 'expected an integer from 0 to 31536000 s'],
  ['offlineThreshold 1 000', 'expected an integer'],
  ['memoryLimit 256 KB', 'is 0.25 MB'],
  ['serverPort 6k', 'expected an integer'],
  ['dataDir /srv/my data', '"data" is not understood'],
  ['dataDir /a 0 yes', '"0 yes" is not understood'],
  ['timezone UTC+99', 'neither an IANA zone'],
  ['timezone gmt-24:30', 'neither an IANA zone'],
  ['timezone UTX+8', 'neither an IANA zone'],
  ['timezone UTC+8:75', 'neither an IANA zone'],
  ['timezone Asia/Shanghai(CST)', 'neither an IANA zone'],
  ['timezone UTC -8', '"-8" is not understood'],
])('%s is an error and sets nothing', (line, reason) => {
  const { problems, entries } = load(line);
  expect(formatProblem(problems[0]!)).toContain(`error: taos.cfg:1: ${line}: ${reason}`);
  expect(entries).toEqual([]);
});

test.each([
  ['maxConnections 50 000', 50, '"000" is ignored'],
  ['queryTimeout 1 min each', 60, '"each" is ignored'],
  ['firstEp a:1 b:1', 'a:1', '"b:1" is ignored'],
  ['logDir ~/log', '~/log', '~ and $ are not expanded'],
])('%s applies with a warning', (line, value, reason) => {
  const { problems, entries } = load(line);
  expect(formatProblem(problems[0]!)).toContain(`warning: taos.cfg:1: ${line}: ${reason}`);
  expect(entries).toMatchObject([{ value }]);
});

test.each(['-06:00', '-0600', '-06'])('the offset %s is a zone west of UTC', (offset) =>
  expect(explainConfig(load(`timezone ${offset}`), 0)).toEqual([
    `line 1: timezone = ${offset} (UTC, -0600)`,
  ]),
);

test('each accepted line is explained', () => {
  const lines = [
    ['backupKeep 30', 'backupKeep is replaced by line 2'],
    ['BACKUPKEEP = 720 h', 'backupKeep = 2592000 s (30 d)'],
    ['dataDir /a', 'dataDir = /a'],
    ['dataDir "/b c"', 'dataDir = /b c'],
    ['firstEp h2', 'firstEp = h2:6030'],
    ['timezone UTC+8', 'timezone = UTC+8 (UTC, -0800)'],
    ['clusterSecret SECRET', 'clusterSecret = ******'],
    ['alertTarget @ops webhook http://h1/SECRET@', 'alertTarget = ops webhook ******'],
    ['mqtt 1', 'mqtt has no effect'],
  ];
  expect(explainConfig(load(lines.map(([line]) => line).join('\n')), 0)).toEqual(
    lines.map(([, meaning], i) => `line ${i + 1}: ${meaning}`),
  );
});

test.each([
  ['dataDir /a', undefined],
  ['dataDir = /a', '='],
  ['dataDir=/a', '/var/lib/taos'],
  ['dataDir "/a"', '"/a"'],
])('for %s, the folder of 0.2.0 is %s', (line, folder) =>
  expect(load(line).dataDirs[0]!.formerFolder).toBe(folder),
);

test.each([
  'fqdn h1:6030',
  'fqdn http://h1',
  'firstEp h1:',
  'firstEp h1:6030,h2:6030',
  'secondEp http://h2:6030',
  'arbitrator h3:70000',
])('%s is a fault, and is not replaced by a default', (line) => {
  expect(load(line)).toMatchObject({
    problems: [{ level: 'fault' }],
    entries: [{ value: line.split(' ')[1] }],
  });
});
