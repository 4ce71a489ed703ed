/**
 * Tests of whole servers must use the shared helpers to wait and to read logs, and must not depend on
 * the machine's speed or memory.
 */
import { readFileSync, readdirSync, existsSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { LAYERS } from './layers.ts';

const root = path.resolve(import.meta.dirname, '../../../..');

const folders = [...Object.keys(LAYERS).map((name) => `${name}/test`), 'taosd/clients'];

/** The test sources without comments, by path below `packages`. */
const files = folders
  .filter((folder) => existsSync(path.join(root, 'packages', folder)))
  .flatMap((folder) =>
    readdirSync(path.join(root, 'packages', folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => ({
        name: `${folder}/${file}`,
        code: readFileSync(path.join(root, 'packages', folder, file), 'utf8').replaceAll(
          /^\s*(?:\/\*\*|\*|\/\/).*/gmu,
          '',
        ),
      })),
  );

/**
 * Files that may call `pause`, because time itself is the input: the timing of a fault, the pace of
 * a load, a recorded delay, or the time in which a size limit could remove rows that must stay.
 */
const PAUSING = [
  'coordinator/test/corpus',
  'mnode/test/balance.test',
  'mnode/test/zones.test',
  ...['faults', 'sizes', 'takeovers', 'undos'].map((name) => `server/test/life/events/${name}`),
  ...['load', 'play', 'world'].map((name) => `server/test/life/${name}`),
  'streams/test/windows',
  'websocket/test/steady-consumer',
  ...endToEnd('cluster/clocks.test', 'cluster/election-timeout.test', 'cluster/pauses.test'),
  ...endToEnd('console/console.test', 'storage/sigkill.test'),
  ...endToEnd('model/centre', 'model/client', 'model/faults', 'model/operations'),
  ...endToEnd('model/sick-host/disk-fault', 'model/sick-host/races', 'model/sick-host/site'),
];

function endToEnd(...names: string[]): string[] {
  return names.map((name) => `taosd/test/${name}`);
}

test.each([
  {
    rule: 'wait with `until`',
    banned:
      /\bexpect\s*\.poll\b|\bvi\s*\.wait|\bset(?:Timeout|Interval)\b|\bwaitForTimeout\b|\b(?:function|const|async) (?:until|eventually|sleep)\b/u,
    allowed: ['sync/test/transport-helpers'], // it tests the transport alone
  },
  { rule: 'wait for a result, not for a time', banned: /\bpause\((?!\)|\w+:)/u, allowed: PAUSING },
  {
    rule: 'read logs with `waitForLog` or `finalLog`',
    banned: /\breadLog\b|taosdlog/u,
    allowed: endToEnd('logs', 'harness', 'server/lifecycle.test', 'packaging/service.test'),
  },
  {
    rule: 'leave memory and latency to scripts/bench/limits.mjs',
    banned: /\bVm(?:RSS|HWM)\b|\bmemoryUsage\b|_seconds_bucket/u,
    // Their latencies are made up, not measured.
    allowed: endToEnd('monitoring/prometheus-rules.test', 'monitoring/promql-page.test'),
  },
])('tests of servers $rule', ({ banned, allowed }) => {
  const found = files.filter(({ code }) => banned.test(code)).map(({ name }) => name);
  expect(found.toSorted()).toEqual(allowed.map((name) => `${name}.ts`).toSorted());
});

test('unit tests wait with `until` too', () => {
  const polling = Object.keys(LAYERS)
    .map((name) => path.join(root, 'packages', name, 'src'))
    .flatMap((src) =>
      readdirSync(src, { recursive: true, encoding: 'utf8' }).map((file) => path.join(src, file)),
    )
    .filter((file) => file.endsWith('.test.ts'))
    .filter((file) => /\bexpect\s*\.poll\(|\bvi\s*\.wait\w+\(/u.test(readFileSync(file, 'utf8')));
  expect(polling).toEqual([]);
});

test('failed tests are not retried', () => {
  const settings = ['vitest.config.ts', 'scripts/test.mjs', 'package.json'].map((name) => ({
    name,
    code: readFileSync(path.join(root, name), 'utf8'),
  }));
  const retrying = [...files, ...settings].filter(({ code }) => /\bretry:|--retry\b/u.test(code));
  expect(retrying.map(({ name }) => name)).toEqual([]);
});
