/** `--write-client-config`: gives the users who may not read taos.cfg what their shells and tools need of it. */
import fs from 'node:fs';
import path from 'node:path';
import { CLIENT_CONFIG } from '@tdnode/cli';
import type { ParameterName } from '@tdnode/common';
import { StartupError, reasonOf } from '@tdnode/server';
import type { ConfigFile } from '../config/config-file.ts';

/** What the shell and the tools read. Those of TLS are paths, which tell them to use TLS. */
const CLIENT_PARAMETERS: ReadonlySet<ParameterName> = new Set([
  'firstEp',
  'secondEp',
  'fqdn',
  'serverPort',
  'listenHost',
  'timezone',
  'maxSQLLength',
  'tlsCa',
  'tlsCert',
  'tlsKey',
] as const);

const HEADER =
  '# For users who may not read taos.cfg. Do not edit: taosd --write-client-config replaces this file.\n';
const READABLE_BY_ALL = 0o644;

/** Replaces the file beside taos.cfg. Throws StartupError. */
export function writeClientConfig({ config, entries }: ConfigFile): void {
  const lines = entries
    .filter(({ name }) => CLIENT_PARAMETERS.has(name))
    .map(({ name, value }) => `${name} @${String(value).replaceAll('@', '@@')}@\n`);
  const file = path.join(config.configDir, CLIENT_CONFIG);
  const draft = `${file}.${process.pid}`;
  try {
    // Root runs this, so it must not write through a link that another user has left.
    fs.writeFileSync(draft, HEADER + lines.join(''), { flag: 'wx' });
    fs.chmodSync(draft, READABLE_BY_ALL);
    fs.renameSync(draft, file);
  } catch (error) {
    throw new StartupError(`${file} cannot be written: ${reasonOf(error)}`);
  }
}
