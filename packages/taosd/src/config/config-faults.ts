/**
 * Finds the settings with which the server starts, but a feature fails at its first use. A start
 * warns of them, and `--check-config` fails. No check connects anywhere or quotes a secret.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { checkTarget } from '@tdnode/backup-store';
import { ReloadableRemotes, errorMessageOf, parameters, type Config } from '@tdnode/common';
import { mnodeConfig } from '@tdnode/dnode';
import { newOptions } from '@tdnode/mnode';
import { StartupError } from '@tdnode/server';
import { requireWritable } from '../host/startup-checks.ts';

/** The `role` of a dnode that never has an mnode, and so runs no backup. */
const VNODES_ONLY = 2;

/** Returns a message for each feature that cannot work. Never rejects. */
export async function featureFaults(
  config: Config,
  environment: NodeJS.ProcessEnv,
): Promise<string[]> {
  const checks: Record<string, () => unknown> = {
    'backups will fail': () => checkBackups(config, environment),
    'create database without options will fail': () => checkDatabaseDefaults(config),
    'queries cannot spill to disk': () => checkTempDir(config),
  };
  const faults = remoteFaults(new ReloadableRemotes(config));
  for (const [consequence, check] of Object.entries(checks)) {
    try {
      await check();
    } catch (error) {
      const cause = error instanceof StartupError ? error.message : errorMessageOf(error);
      faults.push(`${consequence}: ${cause}`);
    }
  }
  return faults;
}

async function checkBackups(config: Config, environment: NodeJS.ProcessEnv): Promise<void> {
  if (config.role === VNODES_ONLY) return;
  if ((await checkTarget(config, environment)) === 'usable') return;
  for (const name of ['backupInterval', 'backupWal'] as const)
    if (config[name] > 0) throw new StartupError(`${name} is set, but backupTarget is not`);
}

/** Assumes that the cluster has enough dnodes for `replica`. */
function checkDatabaseDefaults(config: Config): void {
  newOptions({ config: mnodeConfig(config), dialect: 2 }, [], config.replica);
}

/** The default stands for a folder in dataDir. */
function checkTempDir({ tempDir, maxTmpDirGB }: Config): void {
  if (tempDir !== parameters.tempDir.default && maxTmpDirGB > 0)
    requireWritable('tempDir', tempDir);
}

/** Returns a message for each TLS option of a broker or pipe target whose files are unusable. */
export function remoteFaults(remotes: ReloadableRemotes): string[] {
  const faults: string[] = [];
  const attempt = (subject: string, load: () => unknown): void => {
    try {
      load();
    } catch (error) {
      // Only the code is quoted: a key may have been written in place of its file's name.
      faults.push(`${subject} cannot be loaded (${(error as NodeJS.ErrnoException).code})`);
    }
  };
  for (const parameter of ['mqttBroker', 'pipeTarget'] as const) {
    for (const { name, ca } of remotes.of(parameter)) {
      if (ca === undefined) continue;
      attempt(
        `${parameter} ${name}: the PEM file of ca=`,
        () => new X509Certificate(readFileSync(ca, 'utf8')),
      );
    }
  }
  for (const { name, cert, key } of remotes.of('mqttBroker')) {
    if (cert === undefined || key === undefined) continue;
    const { createSecureContext } = process.getBuiltinModule('node:tls');
    attempt(`mqttBroker ${name}: the PEM files of cert= and key=`, () =>
      createSecureContext({ cert: readFileSync(cert), key: readFileSync(key) }),
    );
  }
  return faults;
}
