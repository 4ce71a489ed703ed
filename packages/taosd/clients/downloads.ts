/**
 * Downloads the third-party clients into a temporary folder, once per suite (`globalSetup`), so
 * that the workspace does not depend on them. Debian packages are unpacked rather than installed,
 * because installing them starts daemons.
 */
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import type { TestProject } from 'vitest/node';

const run = promisify(execFile);

/** Packages from npm, each published by its own maintainers. */
const fromNpm = [
  'influx@5.12.0',
  '@influxdata/influxdb-client@1.35.0',
  '@questdb/nodejs-client@4.2.0',
  '@tdengine/rest@3.0.3',
  'hot-shots@17.1.1',
  'node-red@4.1.18',
  'prometheus-remote-write@0.5.1',
  'prometheus-query@3.5.1',
  'sequelize@6.37.8',
  'pg@8.23.1', // Sequelize's driver
  'snappy@7.4.4', // undeclared dependency of prometheus-remote-write
  '@opentelemetry/sdk-metrics@2.12.1',
  '@opentelemetry/exporter-metrics-otlp-proto@0.223.2',
];
const fromDebian = [
  'collectd-core',
  'influxdb',
  'influxdb-client',
  'netdata-core',
  'prometheus',
  'victoria-metrics',
  'python3-influxdb',
  // Dependencies that a minimal installation lacks.
  'libjson-c5',
  'libmnl0',
  'libnetfilter-acct1',
  'libuv1',
  'libyajl2',
  'python3-certifi',
  'python3-chardet',
  'python3-dateutil',
  'python3-idna',
  'python3-msgpack',
  'python3-requests',
  'python3-six',
  'python3-tz',
  'python3-urllib3',
];

declare module 'vitest' {
  interface ProvidedContext {
    /** The folder that holds all clients. */
    readonly clients: string;
  }
}

/** Downloads all clients before the first test file. The returned function removes them. */
export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-clients-'));
  project.provide('clients', folder);
  await Promise.all([fetchFromNpm(folder), fetchFromDebian(debianIn(folder))]);
  return () => rm(folder, { recursive: true, force: true });
}

async function fetchFromNpm(folder: string): Promise<void> {
  writeFileSync(path.join(folder, 'package.json'), '{"private":true}');
  // Some dependencies declare a newer Node.js but run on this one, and `npm run` would pass on the
  // workspace's engine-strict setting.
  const words = ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--no-engine-strict'];
  await run('npm', [...words, ...fromNpm], { cwd: folder });
}

async function fetchFromDebian(folder: string): Promise<void> {
  mkdirSync(folder);
  const download = (): Promise<unknown> =>
    run('apt-get', ['download', '-qq', ...fromDebian], { cwd: folder });
  await run('apt-get', ['--version']).catch((cause: unknown) => {
    throw new Error('the clients are packages of Debian 12, and there is no apt-get here', {
      cause,
    });
  });
  // The package lists may be missing, or so old that their files are gone from the mirror.
  await download().catch(async () => {
    await run('apt-get', ['update', '-qq']);
    await download();
  });
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.deb')))
    execFileSync('dpkg', ['-x', file, '.'], { cwd: folder });
}

/** Returns the root of the unpacked Debian packages within the clients folder. */
export function debianIn(folder: string): string {
  return path.join(folder, 'debian');
}
