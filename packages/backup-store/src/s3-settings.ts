/** The settings of a bucket, which can be checked without loading the SDK. */
import { isIP } from 'node:net';
import { invalidSetting } from './object-store.ts';

/** Where a URL names the bucket: in its path, in its host name, or where the server accepts it. */
export type S3Style = 'auto' | 'path' | 'virtual';

/** Where the bucket is and how to sign requests. */
export interface BucketSettings {
  readonly bucket: string;
  /** If undefined, Amazon S3. */
  readonly endpoint: string | undefined;
  /** Omitted: `auto`. */
  readonly style?: S3Style;
  readonly region: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
}

/** Throws if the SDK would refuse the region, or if the style is impossible for the endpoint or the bucket. */
export function checkBucket(settings: BucketSettings): void {
  if (settings.region !== '*' && !/^(?!-)[a-z\d-]{1,63}(?<!-)$/i.test(settings.region))
    throw invalidSetting('backupS3Region must be letters, digits and hyphens, such as eu-west-1');
  const obstacle = settings.style === 'virtual' ? obstacleToVirtualStyle(settings) : undefined;
  if (obstacle !== undefined) throw invalidSetting(`backupS3Style is virtual, but ${obstacle}`);
}

/** In these cases the SDK would silently put the bucket in the path. */
export function obstacleToVirtualStyle({ endpoint, bucket }: BucketSettings): string | undefined {
  const url = endpoint === undefined ? undefined : new URL(endpoint);
  if (url !== undefined && (isIP(url.hostname) !== 0 || url.hostname.startsWith('[')))
    return 'backupS3Endpoint has an IP address instead of a host name';
  // A certificate for `*.host` covers only one label.
  const labels = url?.protocol === 'http:' ? bucket.split('.') : [bucket];
  const isHostName = labels.every((label) => /^(?!-)[a-z\d-]{1,63}(?<!-)$/.test(label));
  return isHostName && bucket.length >= 3
    ? undefined
    : "the bucket's name is not 3 to 63 lower-case letters, digits and hyphens";
}
