/** The image's entrypoint, run on this host, mostly with `taosd --check-config`. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { OLDEST_LEVEL } from '@tdnode/contracts';
import { LIMIT_MS } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';

const root = path.resolve(import.meta.dirname, '../../../..');
const folder = mkdtempSync(path.join(tmpdir(), 'container-variables-'));
afterAll(() => rmSync(folder, { recursive: true }));

function run(variables: Record<string, string>, ...options: string[]): SpawnSyncReturns<string> {
  const PATH = `${root}/node_modules/.bin:${process.env['PATH']}`;
  return spawnSync('bash', [`${root}/docker/entrypoint.sh`, 'taosd', ...options], {
    env: { PATH, TMPDIR: folder, TAOS_CFG_DIR: folder, TAOS_FQDN: '127.0.0.1', ...variables },
    encoding: 'utf8',
    timeout: LIMIT_MS,
  });
}

function check(variables: Record<string, string>): SpawnSyncReturns<string> {
  return run(variables, '--check-config');
}

test('variables carry any value', () => {
  const awkward = String.raw`= "a" #b@ @@ $c & \n '@`;
  const { status, stdout, stderr } = check({
    TAOS_ALERT_TARGET: 'ops alertmanager http://u:p@127.0.0.1:9093\nchat webhook http://127.0.0.1',
    TAOS_ARBITRATOR: '',
    TAOS_BACKUP_KEEP: '30 days\r\n',
    TAOS_BACKUP_S3_REGION: awkward,
    TAOS_DATA_DIR: `${folder}/a 0 1\n${folder}/disk 2`,
    TAOS_LOG_DIR: folder,
    TAOS_MQTT_BROKER: 'a mqtt://u:p@127.0.0.1 version=5\nb mqtt://127.0.0.1',
    TAOS_PIPE_TARGET: 'a http://127.0.0.1 token=t\nb http://127.0.0.1 token=t',
  });
  expect([status, stderr]).toEqual([0, '']);
  expect(stdout.trim().split('\n')).toEqual([
    'line 2: alertTarget = ops alertmanager ******',
    'line 3: alertTarget = chat webhook ******',
    'line 4: backupKeep = 2592000 s (30 d)',
    `line 5: backupS3Region = ${awkward}`,
    `line 6: dataDir = ${folder}/a`,
    `line 7: dataDir = ${folder}/disk 2`,
    'line 8: fqdn = 127.0.0.1',
    `line 9: logDir = ${folder}`,
    'line 10: mqttBroker = a ******',
    'line 11: mqttBroker = b ******',
    'line 12: pipeTarget = a ******',
    'line 13: pipeTarget = b ******',
    `no errors; the primary data folder is ${folder}/a`,
  ]);
});

test.each([
  ['36 500', 'keep 36 500: "500" is not understood'],
  ['36\n500', 'TAOS_KEEP has several lines'],
])('TAOS_KEEP=%j is refused', (value, reason) => {
  const { status, stderr } = check({ TAOS_KEEP: value });
  expect(status).toBe(1);
  expect(stderr).toContain(reason);
});

test('TAOS_MAX_FEATURE_LEVEL below the oldest level stops the start, and names both ways to upgrade', () => {
  const own = { TAOS_DATA_DIR: `${folder}/held`, TAOS_LOG_DIR: folder };
  expect(check({ ...own, TAOS_MAX_FEATURE_LEVEL: String(OLDEST_LEVEL) }).status).toBe(0);
  const { status, stderr } = run({
    ...own,
    TDNODE_JOIN: '0',
    TAOS_MAX_FEATURE_LEVEL: String(OLDEST_LEVEL - 1),
  });
  expect(status).toBe(1);
  expect(stderr).toMatch(/through release .* until tdnode_feature_level is .*stop all dnodes/u);
  expect(stderr).toContain('taosd does not start');
  expect(existsSync(own.TAOS_DATA_DIR)).toBe(false);
});

test('the plant of the compose example has its broker and target, and does not start without a token', () => {
  const file = readFileSync(`${root}/docker/plant/docker-compose.yml`, 'utf8');
  const checkWith = (token: string) => {
    const { services } = parse(file.replace(/\$\{PIPE_TOKEN:-\}/u, token));
    return check({ ...services.plant.environment, TAOS_FQDN: '127.0.0.1' });
  };
  expect(checkWith('tdn.north.x').stdout).toMatch(
    /mqttBroker = hall .*\n.*pipeTarget = centre .*\nno errors/u,
  );
  expect(checkWith('').stderr).toContain('token= has no value');
});

test.each(['docker', 'docker/plant'])(
  'the compose file in %s builds the image once, never pulls it, and sets no limit that an engine may refuse',
  (place) => {
    const file = readFileSync(`${root}/${place}/docker-compose.yml`, 'utf8');
    const services = Object.values(parse(file, { merge: true }).services);
    const own = services.filter(({ image }) => image === 'tdnode');
    expect(own.filter(({ build }) => build !== undefined)).toHaveLength(1);
    for (const service of own) {
      expect(service.pull_policy).toBe('never');
      expect(service.ulimits).toBeUndefined();
    }
  },
);
