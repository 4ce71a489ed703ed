/** Runs nginx or HAProxy with its file from `configs`, changing only addresses, paths and the user. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isListening, reservePorts } from '@tdnode/launch';
import { until, writeCertificate } from '@tdnode/testkit';
import { expect } from 'vitest';

export const PROXIES = ['nginx', 'haproxy'] as const;
type ProxyName = (typeof PROXIES)[number];

/** A running proxy. */
export interface ReverseProxy {
  readonly url: string;
  readonly tlsUrl: string;
  /** The file of its certificate. */
  readonly ca: string;
  requestLog(): string;
  stop(): Promise<void>;
}

type Replacement = readonly [from: string, to: string];

const CONFIGS = path.resolve(import.meta.dirname, '../../../../configs');
/** Debian puts both programs where only root looks for them. */
const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin` };

export function isInstalled(name: ProxyName): boolean {
  return spawnSync(name, ['-v'], { env }).status === 0;
}

/** Starts a proxy for three ports on loopback, with its lines for HTTPS enabled, and with `more` changes. */
export async function startProxy(
  name: ProxyName,
  restPorts: readonly number[],
  more: readonly Replacement[] = [],
): Promise<ReverseProxy> {
  const ports = await reservePorts();
  const [port, tlsPort] = [ports.port, ports.port + 2];
  const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-proxy-'));
  const { tlsCert, tlsKey } = writeCertificate(path.join(dir, 'proxy'));
  appendFileSync(tlsCert, readFileSync(tlsKey));

  const isNginx = name === 'nginx';
  const replacements: Replacement[] = [
    ...restPorts.map((rest, i): Replacement => [`dnode${i + 1}:6041`, `127.0.0.1:${rest}`]),
    ['/etc/taos/tls', dir],
    ...(isNginx ? nginxReplacements(port, tlsPort, dir) : haproxyReplacements(port, tlsPort)),
    ...more,
  ];
  let text = readFileSync(path.join(CONFIGS, isNginx ? 'nginx.conf' : 'haproxy.cfg'), 'utf8');
  for (const [from, to] of replacements) {
    expect(text).toContain(from);
    text = text.replaceAll(from, to);
  }
  const file = path.join(dir, 'config');
  writeFileSync(file, text);

  const flags = isNginx ? ['-g', 'daemon off;', '-c', file] : ['-dW', '-f', file];
  const child = spawn(name, flags, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => (output += part));
  await until(() => {
    if (child.exitCode !== null) throw new Error(`${name} has ended: ${output}`);
    return isListening(port);
  });
  return {
    url: `http://127.0.0.1:${port}`,
    tlsUrl: `https://localhost:${tlsPort}`,
    ca: tlsCert,
    requestLog: () => (isNginx ? readFileSync(path.join(dir, 'access.log'), 'utf8') : output),
    stop: async () => {
      child.kill();
      await closed;
      ports.release();
      rmSync(dir, { recursive: true });
    },
  };
}

function nginxReplacements(port: number, tlsPort: number, dir: string): Replacement[] {
  const modules = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  const tempPaths = modules.map((module) => `${module}_temp_path ${dir}/${module};`);
  return [
    ['listen 6041', `listen 127.0.0.1:${port}`],
    ['#listen 443', `listen 127.0.0.1:${tlsPort}`],
    ['#ssl_', 'ssl_'],
    ['/run/', `${dir}/`],
    ['/var/log/nginx', dir],
    ['http {', `http { ${tempPaths.join(' ')}`],
  ];
}

function haproxyReplacements(port: number, tlsPort: number): Replacement[] {
  return [
    ['bind :6041', `bind 127.0.0.1:${port}`],
    ['#bind :443', `bind 127.0.0.1:${tlsPort}`],
    ['user haproxy', ''],
    ['group haproxy', ''],
  ];
}
