/** A backup target in an S3 bucket. */
import { createHash } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  UploadPartCommand,
  type CompletedPart,
} from '@aws-sdk/client-s3';
import { inParts } from './in-parts.ts';
import {
  byKey,
  targetError,
  type ByteRange,
  type Chunks,
  type ObjectStore,
  type StoredObject,
} from './object-store.ts';
import { BucketClient, type Attempt } from './s3-client.ts';
import { bytesOf, pageOf, required } from './s3-responses.ts';
import type { BucketSettings } from './s3-settings.ts';

/**
 * A larger object is uploaded in parts of at least this size; S3 requires 5 MiB. Some servers
 * require equal parts.
 */
const PART_BYTES = 8 * 1024 * 1024;
const MAX_PARTS = 10_000;
/** How much of an object's end is read back after it is written. */
const TAIL_BYTES = 64;
const REMOVALS_AT_ONCE = 16;
const ABORT_UPLOAD_MS = 5000;

/** The bucket, and the place of the objects in it. */
export interface S3Settings extends BucketSettings {
  /** Empty, or ending with `/`. */
  readonly prefix: string;
  /** Keys in one page of a listing; omitted: the server's choice. */
  readonly pageSize?: number;
}

/** Objects below a prefix of a bucket. */
export class S3Store implements ObjectStore {
  readonly #settings: S3Settings;
  readonly #client: BucketClient;

  constructor(settings: S3Settings) {
    this.#settings = settings;
    this.#client = new BucketClient(settings);
  }

  /** Succeeds only if the object's end can be read back, whatever the server has responded. */
  async put(key: string, size: number, chunks: Chunks, signal: AbortSignal): Promise<void> {
    const partBytes = Math.max(PART_BYTES, Math.ceil(size / MAX_PARTS));
    const last = await (size > partBytes
      ? this.#putParts(key, inParts(chunks, partBytes), signal)
      : this.#putWhole(key, chunks, signal));
    const tail = last.subarray(-TAIL_BYTES);
    const range = size === 0 ? undefined : { offset: size - tail.length, length: tail.length };
    const stored = await this.get(key, signal, range);
    if (stored === undefined || !tail.equals(stored))
      throw targetError('write', key, 'the server accepted the object, but does not return it');
  }

  /** Returns the object's bytes. */
  async #putWhole(key: string, chunks: Chunks, signal: AbortSignal): Promise<Buffer> {
    const body = Buffer.concat(await Array.fromAsync(chunks));
    const input = { ...this.#place(key), ...withChecksum(body) };
    await this.#client.request(
      { action: 'write', key, bytes: body.length, signal },
      async (client, how) =>
        required((await client.send(new PutObjectCommand(input), how)).ETag, 'ETag'),
    );
    return body;
  }

  /** Returns the last part. */
  async #putParts(key: string, parts: AsyncIterable<Buffer>, signal: AbortSignal): Promise<Buffer> {
    const write = <T>(bytes: number, attempt: Attempt<T>): Promise<T> =>
      this.#client.request({ action: 'write', key, bytes, signal }, attempt);
    const UploadId = await write(0, async (client, how) => {
      const begun = await client.send(new CreateMultipartUploadCommand(this.#place(key)), how);
      return required(begun.UploadId, 'UploadId');
    });
    const upload = { ...this.#place(key), UploadId };
    try {
      const Parts: CompletedPart[] = [];
      let last: Buffer = Buffer.alloc(0);
      for await (last of parts) {
        const part = { ...upload, PartNumber: Parts.length + 1, ...withChecksum(last) };
        const ETag = await write(last.length, async (client, how) =>
          required((await client.send(new UploadPartCommand(part), how)).ETag, 'ETag'),
        );
        Parts.push({ PartNumber: part.PartNumber, ETag });
      }
      const end = { ...upload, MultipartUpload: { Parts } };
      // If the response to an earlier attempt was lost, the upload has ended. `put` finds out how.
      await write(PART_BYTES, (client, how) =>
        client.send(new CompleteMultipartUploadCommand(end), how).catch(unless('NoSuchUpload')),
      );
      return last;
    } catch (error) {
      // If this fails too, the first error is the one to report; a lifecycle rule of the bucket removes the parts.
      await Promise.allSettled([
        this.#client.attemptOnce(
          (client, how) => client.send(new AbortMultipartUploadCommand(upload), how),
          AbortSignal.timeout(ABORT_UPLOAD_MS),
        ),
      ]);
      throw error;
    }
  }

  get(
    key: string,
    signal: AbortSignal,
    range?: ByteRange,
  ): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const Range = range && `bytes=${range.offset}-${range.offset + range.length - 1}`;
    const input = { ...this.#place(key), Range };
    const request = { action: 'read', key, bytes: range?.length ?? 0, signal };
    return this.#client.request(request, async (client, how) => {
      try {
        return await bytesOf(await client.send(new GetObjectCommand(input), how), range);
      } catch (error) {
        return (error as Error).name === 'InvalidRange'
          ? new Uint8Array(0)
          : unless('NoSuchKey')(error);
      }
    });
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredObject[]> {
    const { Bucket, Key: Prefix } = this.#place(prefix);
    const { prefix: own, pageSize: MaxKeys } = this.#settings;
    const sizes = new Map<string, number>();
    const tokens = new Set<string | undefined>();
    let ContinuationToken: string | undefined;
    do {
      const input = { Bucket, Prefix, MaxKeys, ContinuationToken };
      const { objects, token } = await this.#client.request(
        { action: 'list', key: prefix, signal },
        async (client, how) =>
          pageOf(await client.send(new ListObjectsV2Command(input), how), Prefix),
      );
      const isRepeated = objects.length > 0 && objects.every(({ key }) => sizes.has(key));
      if (tokens.has(token) || (isRepeated && token !== undefined))
        throw targetError('list', prefix, 'the server repeats a page of the listing');
      for (const { key, size } of objects) sizes.set(key, size);
      tokens.add((ContinuationToken = token));
    } while (ContinuationToken !== undefined);
    return Array.from(sizes, ([key, size]) => ({ key: key.slice(own.length), size }))
      .filter(({ key }) => key !== '' && !key.endsWith('/'))
      .sort(byKey);
  }

  async remove(keys: readonly string[], signal: AbortSignal): Promise<void> {
    for (let at = 0; at < keys.length; at += REMOVALS_AT_ONCE)
      await Promise.all(
        keys.slice(at, at + REMOVALS_AT_ONCE).map((key) => this.#remove(key, signal)),
      );
  }

  /** S3 responds with 204. After any other success, the object must be seen to be gone. */
  async #remove(key: string, signal: AbortSignal): Promise<void> {
    const output = await this.#client.request({ action: 'remove', key, signal }, (client, how) =>
      client.send(new DeleteObjectCommand(this.#place(key)), how).catch(unless('NoSuchKey')),
    );
    if (output === undefined || output.$metadata.httpStatusCode === 204) return;
    if ((await this.get(key, signal, { offset: 0, length: 1 })) !== undefined)
      throw targetError('remove', key, 'the server accepted the request, but still has the object');
  }

  #place(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#settings.bucket, Key: this.#settings.prefix + key };
  }
}

/** The server checks the digest. A bucket with Object Lock refuses uploads without one. */
function withChecksum(Body: Buffer): { readonly Body: Buffer; readonly ContentMD5: string } {
  return { Body, ContentMD5: createHash('md5').update(Body).digest('base64') };
}

/** Returns a handler that throws every error but the one with this S3 code. */
function unless(code: string): (error: unknown) => undefined {
  return (error) => {
    if ((error as Error).name === code) return undefined;
    throw error;
  };
}
