/** Tests that the lines of remotes accumulate, and that their secrets are never shown. */
import { expect, test } from 'vitest';
import { dumpConfig, showVariables } from './dump.ts';
import { explainConfig } from './explain.ts';
import { formatProblem, parseConfig, type LoadedConfig } from './load.ts';
import { ReloadableRemotes } from './reloadable-remotes.ts';

const load = (text: string): LoadedConfig =>
  parseConfig(text, 'taos.cfg', { fqdn: 'h1', timezone: 'UTC', locale: 'C.UTF-8' });

test('each line is a target, and no dump has its URL', () => {
  const { config, problems } = load(
    'alertTarget Ops alertmanager http://127.0.0.1:9093\nalerttarget chat WEBHOOK https://u:s3cret@h1/a?b # chat',
  );
  expect(problems).toEqual([]);
  expect(new ReloadableRemotes(config).of('alertTarget')).toEqual([
    { name: 'ops', kind: 'alertmanager', url: 'http://127.0.0.1:9093/' },
    { name: 'chat', kind: 'webhook', url: 'https://u:s3cret@h1/a?b' },
  ]);
  expect(JSON.stringify([dumpConfig(config), showVariables(config)])).not.toContain('s3cret');
});

test.each([
  ['http://u:s3cret@h1', 'expected a name, then'],
  ['http://u:s3cret@h1 webhook chat', 'http or https URL'],
  ['a-b webhook http://u:s3cret@h1', 'the name must be'],
  ['chat email http://u:s3cret@h1', 'expected a name, then'],
  ['chat webhook ftp://u:s3cret@h1', 'http or https URL'],
  ['chat webhook http://u:s3cret#@h1', 'write # as %23'],
  ['OPS webhook http://u:s3cret@h1', 'an earlier line has this name'],
])('alertTarget %s is an error that does not reveal the secret', (rest, reason) => {
  const { problems } = load(`alertTarget ops webhook http://h1\nalertTarget ${rest}`);
  expect(problems).toMatchObject([{ level: 'error', line: 2 }]);
  expect(formatProblem(problems[0]!)).toContain(reason);
  expect(formatProblem(problems[0]!)).not.toContain('s3cret');
});

test('brokers and pipe targets are read with their options, and shown by name only', () => {
  const loaded = load(`mqttBroker Hall mqtt://h1
    mqttBroker = yard mqtts://u:s3cret%23@@h2:8884 VERSION=3.1.1 @ca=/my ca@ cert="/c" key=/k # yard
    pipeTarget @hall https://a:6041/,https://[::1]:6041 token=s3cret== ca=/ca@`);
  const { config, problems } = loaded;
  expect(problems).toEqual([]);
  expect(new ReloadableRemotes(config).of('mqttBroker')).toEqual([
    { name: 'hall', url: 'mqtt://h1' },
    {
      name: 'yard',
      url: 'mqtts://u:s3cret%23%40@h2:8884',
      version: 4,
      ca: '/my ca',
      cert: '/c',
      key: '/k',
    },
  ]);
  expect(new ReloadableRemotes(config).of('pipeTarget')).toEqual([
    { name: 'hall', urls: ['https://a:6041', 'https://[::1]:6041'], token: 's3cret==', ca: '/ca' },
  ]);
  expect(explainConfig(loaded, 0)).toEqual([
    'line 1: mqttBroker = hall ******',
    'line 2: mqttBroker = yard ******',
    'line 3: pipeTarget = hall ******',
  ]);
  expect(JSON.stringify([dumpConfig(config), showVariables(config)])).not.toContain('s3cret');
});

test.each([
  ['mqttBroker', 'expected a name, then mqtt'],
  ['mqttBroker mqtt://u:s3cret@h1', 'expected a name, then mqtt'],
  ['mqttBroker b tcp://u:s3cret@h1', 'expected a name, then mqtt'],
  ['mqttBroker b mqtt://', 'expected a name, then mqtt'],
  ['mqttBroker b mqtt://u:12/s3cret@h1', '%2F'],
  ['mqttBroker b mqtt://u:s3cret%@h1', '%25'],
  ['mqttBroker b mqtt://u:12#s3cret@h1', 'the line ends at #'],
  ['mqttBroker b mqtt://h1 password=s3cret', 'word 1 after the URL'],
  ['mqttBroker b mqtt://h1 version=s3cret', '3.1.1 or 5'],
  ['mqttBroker b mqtts://h1 key=s3cret', 'together'],
  ['mqttBroker b mqtt://u:s3cret@h1 ca=/ca', 'need an mqtts URL'],
  ['pipeTarget c http://h1:6041', 'expected token='],
  ['pipeTarget c http://h1:6041 token= s3cret', 'token= has no value'],
  ['pipeTarget c http://h1:6041 token=s3cret token=s3cret', 'twice'],
  ['pipeTarget c http://h1:6041, http://h2:6041 token=s3cret', 'no spaces'],
  ['pipeTarget c http://u:s3cret@h1:6041 token=t', 'no user or password'],
  ['pipeTarget c https://h1,http://h2 token=s3cret ca=/ca', 'needs https'],
])('%s is an error that does not reveal the secret', (line, reason) => {
  const { problems } = load(line);
  expect(problems).toMatchObject([{ level: 'error', text: expect.stringContaining(reason) }]);
  expect(formatProblem(problems[0]!)).not.toContain('s3cret');
});
