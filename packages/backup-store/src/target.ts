/** Chooses the object store from taos.cfg and the environment. */
import fs from 'node:fs/promises';
import { systemCodeOf, type Config } from '@tdnode/common';
import { readBackupKey } from './backup-key.ts';
import { EncryptingStore } from './encrypting-store.ts';
import { FolderStore } from './folder-store.ts';
import { invalidSetting, type ObjectStore } from './object-store.ts';
import { checkBucket, type BucketSettings, type S3Style } from './s3-settings.ts';
import { S3Store } from './s3-store.ts';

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

type Place = { readonly folder: string } | (BucketSettings & { readonly prefix: string });

/**
 * Opens the configured target without contacting it, or returns undefined if there is none. Rejects
 * invalid settings without echoing them.
 */
export async function openTarget(
  settings: TargetSettings,
  environment: Environment,
): Promise<ObjectStore | undefined> {
  const place = placeOf(settings, environment);
  if (place === undefined) return undefined;
  const key = await readBackupKey(settings.backupKeyFile, environment['TAOS_BACKUP_KEY']);
  if ('folder' in place) return new EncryptingStore(new FolderStore(place.folder), key);
  return new EncryptingStore(new S3Store(place), key);
}

/**
 * Rejects like `openTarget`, and also if a folder cannot be written. It neither loads the S3 SDK
 * nor contacts a bucket.
 */
export async function checkTarget(
  settings: TargetSettings,
  environment: Environment,
): Promise<'usable' | 'unset'> {
  const place = placeOf(settings, environment);
  await readBackupKey(settings.backupKeyFile, environment['TAOS_BACKUP_KEY']);
  if (place === undefined) return 'unset';
  if ('folder' in place) await checkFolder(place.folder);
  else checkBucket(place);
  return 'usable';
}

async function checkFolder(folder: string): Promise<void> {
  try {
    // The final slash makes a plain file fail.
    await fs.access(`${folder}/`, fs.constants.W_OK | fs.constants.X_OK);
  } catch (error) {
    const code = systemCodeOf(error);
    throw invalidSetting(`the folder of backupTarget must exist and be writable (${code})`);
  }
}

function placeOf(settings: TargetSettings, environment: Environment): Place | undefined {
  const choose = (own: string, variable: string): string | undefined =>
    own || environment[variable] || undefined;
  const target = choose(settings.backupTarget, 'TAOS_BACKUP_TARGET');
  if (target === undefined) return undefined;
  if (target.startsWith('file:///')) return { folder: target.slice('file://'.length) };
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
  return {
    bucket,
    prefix: path === '' ? '' : `${path}/`,
    endpoint,
    style: settings.backupS3Style as S3Style,
    region: choose(settings.backupS3Region, 'AWS_REGION') ?? 'us-east-1',
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) },
  };
}
