/** A backup target in an S3 bucket. The client gets its region and keys explicitly, so it looks nothing up. */
import * as s3 from '@aws-sdk/client-s3';
import { byKey, targetError, type ObjectStore, type StoredObject } from './object-store.ts';

/** A larger object is uploaded in parts of at least this size; S3 requires 5 MiB. */
const PART_BYTES = 8 * 1024 * 1024;
const MAX_PARTS = 10_000;
const REMOVALS_AT_ONCE = 16;
/** Attempts per request, with backoff, after a 5xx response or a network error. */
const ATTEMPTS = 6;
const CONNECT_MS = 5000;
/**
 * The timeout of one request including all its attempts. A response can stall in the middle of its
 * body.
 */
const REQUEST_MS = 120_000;

/** Where the bucket is and how to sign requests. */
export interface S3Settings {
  readonly bucket: string;
  /** Empty, or ending with `/`. */
  readonly prefix: string;
  /** If undefined, Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string;
  readonly credentials: {
    readonly accessKeyId: string;
    readonly secretAccessKey: string;
    readonly sessionToken?: string;
  };
  /** Keys in one page of a listing; omitted: the server's choice. */
  readonly pageSize?: number;
}

interface Sending {
  readonly abortSignal: AbortSignal;
}

/** Objects below a prefix of a bucket. */
export class S3Store implements ObjectStore {
  readonly #settings: S3Settings;
  readonly #client: s3.S3Client;

  constructor(settings: S3Settings) {
    const { endpoint, region, credentials } = settings;
    this.#settings = settings;
    // The client's version is pinned, so its notice about the Node.js versions of later ones does not concern operators.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
    this.#client = new s3.S3Client({
      ...(endpoint === undefined ? {} : { endpoint, forcePathStyle: true }),
      region,
      credentials,
      defaultsMode: 'standard',
      ignoreConfiguredEndpointUrls: true,
      maxAttempts: ATTEMPTS,
      // Not all compatible servers know the newer checksums; every object has its own in a manifest.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      requestHandler: { connectionTimeout: CONNECT_MS },
    });
  }

  async put(
    key: string,
    size: number,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    const partBytes = Math.max(PART_BYTES, Math.ceil(size / MAX_PARTS));
    if (size > partBytes) return this.#putParts(key, inParts(chunks, partBytes), signal);
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(chunk);
    const command = new s3.PutObjectCommand({ ...this.#place(key), Body: Buffer.concat(all) });
    return void (await request('write', key, signal, (how) => this.#client.send(command, how)));
  }

  async #putParts(key: string, parts: AsyncIterable<Buffer>, signal: AbortSignal): Promise<void> {
    const client = this.#client;
    const write = <T>(send: (how: Sending) => Promise<T>): Promise<T> =>
      request('write', key, signal, send);
    const begin = new s3.CreateMultipartUploadCommand(this.#place(key));
    const { UploadId } = await write((how) => client.send(begin, how));
    const upload = { ...this.#place(key), UploadId };
    try {
      const Parts: s3.CompletedPart[] = [];
      for await (const Body of parts) {
        const PartNumber = Parts.length + 1;
        const part = new s3.UploadPartCommand({ ...upload, PartNumber, Body });
        Parts.push({ PartNumber, ETag: (await write((how) => client.send(part, how))).ETag });
      }
      const end = new s3.CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } });
      await write((how) => client.send(end, how));
    } catch (error) {
      // If this fails too, the first error is the one to report; a lifecycle rule of the bucket removes the parts.
      const abortSignal = AbortSignal.timeout(CONNECT_MS);
      await Promise.allSettled([
        client.send(new s3.AbortMultipartUploadCommand(upload), { abortSignal }),
      ]);
      throw error;
    }
  }

  get(
    key: string,
    signal: AbortSignal,
    range?: { readonly offset: number; readonly length: number },
  ): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const Range = range && `bytes=${range.offset}-${range.offset + range.length - 1}`;
    const command = new s3.GetObjectCommand({ ...this.#place(key), Range });
    return request('read', key, signal, async (how) => {
      try {
        const { Body } = await this.#client.send(command, how);
        return new Uint8Array(await Body!.transformToByteArray());
      } catch (error) {
        const { name } = error as Error;
        if (name === 'NoSuchKey') return undefined;
        if (name === 'InvalidRange') return new Uint8Array(0);
        throw error;
      }
    });
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredObject[]> {
    const { Bucket, Key: Prefix } = this.#place(prefix);
    const { prefix: own, pageSize: MaxKeys } = this.#settings;
    const objects: StoredObject[] = [];
    let ContinuationToken: string | undefined;
    do {
      const command = new s3.ListObjectsV2Command({ Bucket, Prefix, MaxKeys, ContinuationToken });
      const page = await request('list', prefix, signal, (how) => this.#client.send(command, how));
      for (const { Key = '', Size = 0 } of page.Contents ?? [])
        if (!Key.endsWith('/')) objects.push({ key: Key.slice(own.length), size: Size });
      ContinuationToken = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (ContinuationToken !== undefined);
    return objects.sort(byKey);
  }

  async remove(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const removeOne = (key: string): Promise<unknown> =>
      request('remove', key, signal, (how) =>
        this.#client.send(new s3.DeleteObjectCommand(this.#place(key)), how),
      );
    for (let at = 0; at < keys.length; at += REMOVALS_AT_ONCE)
      await Promise.all(keys.slice(at, at + REMOVALS_AT_ONCE).map(removeOne));
  }

  #place(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#settings.bucket, Key: this.#settings.prefix + key };
  }
}

/** Reports only the error's code: messages of servers and of the network can repeat the address or the access key. */
async function request<T>(
  action: string,
  key: string,
  signal: AbortSignal,
  send: (how: Sending) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const timer = setTimeout(abort, REQUEST_MS);
  signal.addEventListener('abort', abort);
  try {
    return await send({ abortSignal: controller.signal });
  } catch (error) {
    signal.throwIfAborted();
    if (controller.signal.aborted)
      throw targetError(action, key, `no response in ${REQUEST_MS / 1000} s`);
    const { name, code = name, $metadata } = error as s3.S3ServiceException & { code?: string };
    const status = $metadata?.httpStatusCode;
    throw targetError(action, key, status === undefined ? code : `${code} (HTTP ${status})`);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
  }
}

/**
 * Rechunks the bytes into pieces of exactly `size`, except for the last. Some servers require equal
 * parts.
 */
async function* inParts(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  size: number,
): AsyncGenerator<Buffer> {
  let part = Buffer.allocUnsafe(size);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + size - filled);
      part.set(piece, filled);
      at += piece.length;
      filled += piece.length;
      if (filled < size) continue;
      yield part;
      part = Buffer.allocUnsafe(size);
      filled = 0;
    }
  }
  if (filled > 0) yield part.subarray(0, filled);
}
