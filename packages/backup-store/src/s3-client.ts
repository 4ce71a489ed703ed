/** Sends requests to one bucket. The SDK gets its region and keys explicitly, so it looks nothing up. */
import { lookup } from 'node:dns';
import { Agent } from 'node:http';
import type { LookupFunction } from 'node:net';
import { S3Client } from '@aws-sdk/client-s3';
import { InvalidResponse, withRetries, type S3Request } from './s3-retries.ts';
import { checkBucket, obstacleToVirtualStyle, type BucketSettings } from './s3-settings.ts';

const CONNECT_MS = 5000;
/** How Aliyun OSS, Tencent COS, Huawei OBS and Volcengine TOS refuse a bucket in the path. */
const PATH_REFUSALS = new Set([
  'SecondLevelDomainForbidden',
  'PathStyleDomainForbidden',
  'VirtualHostDomainRequired',
  'InvalidPathAccess',
]);

/** One attempt of a request. It must pass `options` to `send`. */
export type Attempt<T> = (
  client: S3Client,
  options: { readonly abortSignal: AbortSignal },
) => Promise<T>;

/** Chooses the style of addresses, and repeats requests that fail. */
export class BucketClient {
  readonly #settings: BucketSettings;
  /** Undefined once the host name is used for the bucket. */
  #byPath: S3Client | undefined;
  readonly #byHost: S3Client;

  /** Throws like `checkBucket`. */
  constructor(settings: BucketSettings) {
    const { endpoint, style = 'auto' } = settings;
    checkBucket(settings);
    const usesPath = style === 'path' || (style === 'auto' && endpoint !== undefined);
    this.#settings = settings;
    this.#byPath = usesPath ? newClient(settings, true) : undefined;
    this.#byHost = newClient(settings, false);
  }

  /** Runs a request with retries. */
  request<T>(request: S3Request, attempt: Attempt<T>): Promise<T> {
    return withRetries(request, (abortSignal) => this.attemptOnce(attempt, abortSignal));
  }

  /** Runs a request without retries. Rejects with the SDK's error. */
  async attemptOnce<T>(attempt: Attempt<T>, abortSignal: AbortSignal): Promise<T> {
    if (this.#byPath === undefined) return attempt(this.#byHost, { abortSignal });
    try {
      return await attempt(this.#byPath, { abortSignal });
    } catch (error) {
      const { name } = error as Error;
      if (!PATH_REFUSALS.has(name)) throw error;
      const obstacle =
        this.#settings.style === 'path'
          ? 'backupS3Style is path'
          : obstacleToVirtualStyle(this.#settings);
      if (obstacle !== undefined)
        throw new InvalidResponse(`${name}: the server needs virtual style, but ${obstacle}`);
      this.#byPath = undefined;
      return attempt(this.#byHost, { abortSignal });
    }
  }
}

/** Names below `localhost` are loopback (RFC 6761), but not every resolver knows that. */
const lookupLocalhost: LookupFunction = (_name, options, callback) =>
  lookup('localhost', options, callback);

function newClient(settings: BucketSettings, forcePathStyle: boolean): S3Client {
  const { endpoint, region, credentials } = settings;
  const isLocal = endpoint !== undefined && new URL(endpoint).hostname === 'localhost';
  return new S3Client({
    ...(endpoint === undefined ? {} : { endpoint }),
    forcePathStyle,
    region,
    credentials,
    defaultsMode: 'standard',
    ignoreConfiguredEndpointUrls: true,
    // The SDK's retries would not cover reading a body, or a request without a response.
    maxAttempts: 1,
    // Not all compatible servers know the newer checksums. Uploads have Content-MD5 instead.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      connectionTimeout: CONNECT_MS,
      ...(isLocal ? { httpAgent: new Agent({ keepAlive: true, lookup: lookupLocalhost }) } : {}),
    },
  });
}
