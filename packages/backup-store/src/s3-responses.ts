/**
 * Checks the responses of S3. The SDK takes any status below 300 as success and any absent element
 * as undefined, so a proxy's page would pass as an empty listing or as an object.
 */
import type { GetObjectCommandOutput, ListObjectsV2Output } from '@aws-sdk/client-s3';
import type { ByteRange, StoredObject } from './object-store.ts';
import { InvalidResponse } from './s3-retries.ts';

function notS3(what: string): InvalidResponse {
  return new InvalidResponse(`the response ${what}; check that backupS3Endpoint is an S3 server`);
}

/** Returns a member that S3 always sends. */
export function required<T>(value: T | undefined, name: string): T {
  if (value === undefined || value === '') throw notS3(`has no ${name}`);
  return value;
}

/** One page of a listing. */
export interface Page {
  readonly objects: readonly StoredObject[];
  /** Undefined on the last page. */
  readonly token: string | undefined;
}

/** Checks a page of the listing of `prefix`. */
export function pageOf(output: ListObjectsV2Output, prefix: string): Page {
  const objects = (output.Contents ?? []).map(({ Key, Size }) => {
    const key = required(Key, 'Key');
    if (!key.startsWith(prefix)) throw notS3('lists an object outside the prefix');
    return { key, size: required(Size, 'Size') };
  });
  const token = required(output.IsTruncated, 'IsTruncated')
    ? required(output.NextContinuationToken, 'NextContinuationToken, although it is truncated')
    : undefined;
  return { objects, token };
}

/** Reads an object or its range from the response to a GET. */
export async function bytesOf(
  output: GetObjectCommandOutput,
  range: ByteRange | undefined,
): Promise<Uint8Array<ArrayBuffer>> {
  const { ETag, ContentRange, ContentType = '', Body, $metadata } = output;
  const isPartial = $metadata.httpStatusCode === 206;
  // A server may ignore the range and send the whole object.
  const skipped = isPartial ? 0 : (range?.offset ?? 0);
  // One byte too many shows that a partial response is not the requested one.
  const limit = (range?.length ?? Infinity) + Number(isPartial);
  const bytes = await slice(Body as AsyncIterable<Uint8Array>, skipped, skipped + limit);
  const isUntagged = ETag === undefined && !isPartial;
  if (
    /html/i.test(ContentType) ||
    (isUntagged && /text|json|xml/i.test(ContentType)) ||
    (isUntagged && range !== undefined && bytes.length === 0) ||
    (!isPartial && $metadata.httpStatusCode !== 200)
  )
    throw notS3('is not an object');
  if (isPartial && !isRequestedRange(bytes.length, ContentRange, range))
    throw notS3('is not the requested range');
  return bytes;
}

function isRequestedRange(
  length: number,
  contentRange: string | undefined,
  range: ByteRange | undefined,
): boolean {
  if (range === undefined || length > range.length) return false;
  const [, first, size] = /^bytes (\d+)-\d+\/(\d+|\*)$/.exec(contentRange ?? '') ?? [];
  if (first === undefined) return true;
  const isWhole = size === '*' || length === range.length || range.offset + length === Number(size);
  return Number(first) === range.offset && isWhole;
}

/** Keeps the bytes from `start` to `end` of a stream. */
async function slice(
  chunks: AsyncIterable<Uint8Array>,
  start: number,
  end: number,
): Promise<Uint8Array<ArrayBuffer>> {
  const kept: Uint8Array[] = [];
  let at = 0;
  for await (const chunk of chunks) {
    if (at + chunk.length > start) kept.push(chunk.subarray(Math.max(0, start - at), end - at));
    at += chunk.length;
    if (at > end) break;
  }
  const bytes = new Uint8Array(Math.max(0, Math.min(at, end) - start));
  let filled = 0;
  for (const piece of kept) {
    bytes.set(piece, filled);
    filled += piece.length;
  }
  return bytes;
}
