/** Tests that `alertTarget` lines accumulate, and that their URLs are never shown. */
import { expect, test } from 'vitest';
import { alertTargetsOf } from './alert-targets.ts';
import { dumpConfig, showVariables } from './dump.ts';
import { formatProblem, parseConfig, type LoadedConfig } from './load.ts';

const load = (text: string): LoadedConfig =>
  parseConfig(text, 'taos.cfg', { fqdn: 'h1', timezone: 'UTC', locale: 'C.UTF-8' });

test('each line is a target, and no dump has its URL', () => {
  const { config, problems } = load(
    'alertTarget Ops alertmanager http://127.0.0.1:9093\nalerttarget chat WEBHOOK https://u:s3cret@h1/a?b # chat',
  );
  expect(problems).toEqual([]);
  expect(alertTargetsOf(config)).toEqual([
    { name: 'ops', kind: 'alertmanager', url: 'http://127.0.0.1:9093/' },
    { name: 'chat', kind: 'webhook', url: 'https://u:s3cret@h1/a?b' },
  ]);
  expect(JSON.stringify([dumpConfig(config), showVariables(config)])).not.toContain('s3cret');
});

test.each([
  ['http://u:s3cret@h1', 'expected a name, then'],
  ['http://u:s3cret@h1 webhook chat', 'the name must be'],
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
