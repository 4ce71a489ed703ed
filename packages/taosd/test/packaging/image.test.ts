/** Builds the image on a container engine, and runs it as the compose files and the Kubernetes manifests describe. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { until, isFull, skipUnless } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { Containers } from './containers.ts';
import { buildImage, checkout, engine, type Image } from './engine.ts';
import { composeServices, kubernetesObjects, kubernetesPods, type Deployed } from './manifests.ts';

const BUILD_MS = 30 * 60_000;

const isPossible = engine !== undefined;
const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-image-'));
const tlsFolder = path.join(dir, 'docker/tls');
let image: Image;

/** Runs the manual's commands that create the certificate, with the names of the pods added. */
function createCertificate() {
  const page = readFileSync(path.join(checkout, 'docs/operate/docker.md'), 'utf8');
  const command = /^openssl req(?:.*\\\n)*.*$/mu.exec(page)![0];
  const names = 'subjectAltName=DNS:*.tdnode.plant.svc.cluster.local,';
  mkdirSync(tlsFolder, { recursive: true });
  execFileSync('sh', ['-c', command.replace('subjectAltName=', names)], {
    cwd: dir,
    stdio: 'pipe',
  });
  execFileSync('cp', ['node.pem', 'ca.pem'], { cwd: tlsFolder });
  chmodSync(path.join(tlsFolder, 'node.key'), 0o644); // only root could give it to user 999
}

beforeAll(async () => {
  if (!isPossible) return;
  image = await buildImage();
  createCertificate();
}, BUILD_MS);
beforeEach((context) => {
  skipUnless(context, isPossible, 'containers need Docker or Podman');
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Starts all containers at once and waits until each passes its checks. */
async function deploy(specs: readonly Deployed[]) {
  const containers = await Containers.create(image, specs);
  onTestFinished(() => containers.dispose());
  const untilChecked = async (index: number) => {
    for (const check of specs[index]!.checks ?? [image.healthcheck])
      await until(async () => {
        const { status, output } = await containers.exec(index, check);
        expect(status, output + (await containers.output(index))).toBe(0);
      });
  };
  const password = specs[0]!.env['TDNODE_ROOT_PASSWORD'] || 'taosdata';
  /** Repeats statements in the first container's shell until it prints `pattern` `times` times. */
  const untilShown = (sql: string, pattern: RegExp, times = 1) =>
    until(async () => {
      const { output } = await containers.exec(0, ['taos', `-p${password}`, '-s', sql]);
      expect(output.match(new RegExp(pattern, 'g')) ?? [], output).toHaveLength(times);
    });
  for (const index of specs.keys()) await containers.start(index);
  for (const index of specs.keys()) await untilChecked(index);
  return { containers, untilChecked, untilShown };
}

/** Writes with the default replicas, recreates the second container on its volume, and the first on an empty one. */
async function expectToSurviveReplacement(cluster: Awaited<ReturnType<typeof deploy>>) {
  const { containers, untilChecked, untilShown } = cluster;
  await untilShown('show mnodes', /\| (master|slave) /, 3);
  const create = `create database if not exists d; create database if not exists single replica 1;
    create table if not exists d.t (ts timestamp, v int); insert into d.t values (now, 4711)`;
  await untilShown(`${create}; select last(v) from d.t`, /4711 \|/);
  await untilShown('show databases', /\n d +\|[^|]+\|[^|]+\|[^|]+\| +3 \| +2 \|/);
  await untilShown('show databases', /\n single +\|[^|]+\|[^|]+\|[^|]+\| +1 \| +1 \|/);
  const identity = () => containers.exec(1, ['cat', '/var/lib/taos/dnode/dnodeCfg.json']);
  const before = await identity();
  expect(before.status).toBe(0);
  expect(await containers.remove(1)).toBe(0);
  await untilShown('show dnodes', /\| offline /);
  await untilShown('select last(v) from d.t', /4711 \|/);
  await containers.start(1);
  await untilChecked(1);
  await untilShown('show dnodes', /\| offline /, 0);
  expect(await identity()).toEqual(before);

  await untilShown('show cluster alive', / 1 \|/);
  await containers.remove(0);
  await containers.removeData(0);
  await containers.start(0);
  await untilChecked(0);
  await untilShown('show cluster alive', / 1 \|/);
  await untilShown('select last(v) from d.t', /4711 \|/);
  expect(await containers.output(0)).toMatch(/joined cluster \S+ as dnode 1/);
}

test('one container: its release, its user, its parameters, and a health check that can fail', async () => {
  const env = { TAOS_SERVER_PORT: '7030', TAOS_MINIMAL_LOG_DIR_G_B: '0.01' };
  const { containers, untilShown } = await deploy([
    { names: ['tdnode'], env, volumes: ['data:/var/lib/taos'], checks: undefined },
  ]);
  await untilShown('show variables', /minimalLogDirGB +\| *0\.01/);
  expect((await containers.exec(0, ['id', '-un'])).output).toBe('taos\n');
  // In a linked worktree .git is a file, and the context holds no commit.
  const isClone = statSync(path.join(checkout, '.git'), { throwIfNoEntry: false })?.isDirectory();
  const commit = isClone
    ? execFileSync('git', ['rev-parse', 'HEAD'], { cwd: checkout })
    : 'unknown';
  const { output } = await containers.exec(0, ['taosd', '-V']);
  expect(output).toContain(`(commit ${commit.toString().slice(0, 8)})`);
  const elsewhere = await containers.exec(0, [
    'env',
    'TAOS_SERVER_PORT=8030',
    ...image.healthcheck,
  ]);
  expect(elsewhere).toMatchObject({ status: 1, output: expect.stringContaining('port 8041') });
});

// Outside the full run, only the compose cluster has TLS and only the StatefulSet has none.
test.each([
  ...(isFull ? [['without TLS', ['docker-compose.yml'], 200] as const] : []),
  ['with TLS', ['docker-compose.yml', 'docker-compose.tls.yml'], 426] as const,
])('the compose cluster %s', async (_, files, plainStatus) => {
  const cluster = await deploy(composeServices(files, tlsFolder));
  await cluster.untilShown('show dnodes', /\| ready /, 4);
  await cluster.untilShown('show dnodes', /arbitrator:6042 .* arb /);
  const plain =
    "fetch('http://hadoop2:6041/-/healthy').then((answer) => console.log(answer.status))";
  expect((await cluster.containers.exec(0, ['node', '-e', plain])).output).toBe(`${plainStatus}\n`);
  await expectToSurviveReplacement(cluster);
});

const TLS_CONFIG = {
  TAOS_TLS_CA: '/etc/taos/tls/ca.pem',
  TAOS_TLS_CERT: '/etc/taos/tls/node.pem',
  TAOS_TLS_KEY: '/etc/taos/tls/node.key',
  TAOS_RESTFUL_TLS: 'require',
};

test.each([['without TLS', {}] as const, ...(isFull ? [['with TLS', TLS_CONFIG] as const] : [])])(
  'the StatefulSet %s',
  async (_, config) => {
    const secret = { 'cluster-secret': 'of-this-test', 'root-password': 'of-this-root' };
    const data = { tdnode: secret, 'tdnode-config': config };
    const cluster = await deploy(kubernetesPods({ name: 'plant', data, tlsFolder }));
    await cluster.untilShown('show dnodes', /\| ready /, 3);
    await expectToSurviveReplacement(cluster);
  },
);

test('the Services and the disruption budget select the pods, and unready pods have names', () => {
  type Labels = Record<string, string>;
  const [set] = kubernetesObjects<{
    spec: { serviceName: string; template: { metadata: { labels: Labels } } };
  }>('StatefulSet');
  const { labels } = set!.spec.template.metadata;
  expect(kubernetesObjects('Service')).toMatchObject([
    {
      metadata: { name: set!.spec.serviceName },
      spec: { selector: labels, clusterIP: 'None', publishNotReadyAddresses: true },
    },
    { spec: { selector: labels } },
  ]);
  expect(kubernetesObjects('PodDisruptionBudget')).toMatchObject([
    { spec: { maxUnavailable: 1, selector: { matchLabels: labels } } },
  ]);
});
