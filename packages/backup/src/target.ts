/** Chooses the object store from taos.cfg and the environment. */
import type { Config } from '@tdnode/common';
import { readBackupKey } from './backup-key.ts';
import { EncryptingStore } from './encrypting-store.ts';
import { FolderStore } from './folder-store.ts';
import { invalidSetting, type ObjectStore } from './object-store.ts';
import type { S3Style } from './s3-client.ts';

/** The parameters that describe the target; each is empty if it is not set. */
export type TargetSettings = Pick<
  Config,
  | 'backupTarget'
  | 'backupKeyFile'
  | 'backupS3Endpoint'
  | 'backupS3Region'
  | 'backupS3Style'
  | 'backupS3AccessKey'
  | 'backupS3SecretKey'
>;

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Opens the configured target without contacting it, or returns undefined if there is none. Rejects
 * invalid settings without echoing them.
 */
export async function openTarget(
  settings: TargetSettings,
  environment: Environment,
): Promise<ObjectStore | undefined> {
  const store = await openStore(settings, environment);
  if (store === undefined) return undefined;
  const key = await readBackupKey(settings.backupKeyFile, environment['TAOS_BACKUP_KEY']);
  return new EncryptingStore(store, key);
}

async function openStore(
  settings: TargetSettings,
  environment: Environment,
): Promise<ObjectStore | undefined> {
  const choose = (own: string, variable: string): string | undefined =>
    own || environment[variable] || undefined;
  const target = choose(settings.backupTarget, 'TAOS_BACKUP_TARGET');
  if (target === undefined) return undefined;
  if (target.startsWith('file:///')) return new FolderStore(target.slice('file://'.length));
  const [, bucket, path = ''] =
    /^s3:\/\/([\w.-]+)(?:\/+([^/?#]+(?:\/+[^/?#]+)*))?\/*$/.exec(target) ?? [];
  if (bucket === undefined)
    throw invalidSetting(
      'backupTarget must be file:///folder, with three slashes, or s3://bucket/prefix',
    );
  const endpoint = choose(settings.backupS3Endpoint, 'AWS_ENDPOINT_URL');
  if (endpoint !== undefined && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint)))
    throw invalidSetting('backupS3Endpoint must be a URL that begins with http:// or https://');
  const accessKeyId = choose(settings.backupS3AccessKey, 'AWS_ACCESS_KEY_ID');
  const secretAccessKey = choose(settings.backupS3SecretKey, 'AWS_SECRET_ACCESS_KEY');
  if (accessKeyId === undefined || secretAccessKey === undefined)
    throw invalidSetting('an s3:// backupTarget needs backupS3AccessKey and backupS3SecretKey');
  const sessionToken = settings.backupS3AccessKey ? undefined : choose('', 'AWS_SESSION_TOKEN');
  const { S3Store } = await import('./s3-store.ts');
  return new S3Store({
    bucket,
    prefix: path === '' ? '' : `${path}/`,
    endpoint,
    style: settings.backupS3Style as S3Style,
    region: choose(settings.backupS3Region, 'AWS_REGION') ?? 'us-east-1',
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) },
  });
}
