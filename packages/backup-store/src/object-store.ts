/**
 * The interface of a backup target. Keys are relative paths with `/`. Failed calls reject with
 * TaosError.
 */
import { ErrorCode, TaosError } from '@tdnode/common';

/** An entry of a listing. */
export interface StoredObject {
  readonly key: string;
  readonly size: number;
  /** The object predates encryption. It can be read, but a new backup must not reuse it. */
  readonly needsRewrite?: boolean;
}

/** The bytes of an object that is being written. */
export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** A part of an object. `length` is positive. */
export interface ByteRange {
  readonly offset: number;
  readonly length: number;
}

/** A folder or a bucket. Objects appear atomically. */
export interface ObjectStore {
  /** Stores `size` bytes durably. If `chunks` throws, so does this, and nothing is stored. */
  put(key: string, size: number, chunks: Chunks, signal: AbortSignal): Promise<void>;
  /**
   * Reads an object, or a range of it, which is truncated at the object's end. Returns undefined if
   * there is no such object. An encrypted object that was changed, or that ends long before the
   * range, rejects with `damagedObject`. A store with a key calls `onUnencrypted` if the object has
   * no encryption, and so may be anyone's.
   */
  get(
    key: string,
    signal: AbortSignal,
    range?: ByteRange,
    onUnencrypted?: () => void,
  ): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** All objects below a prefix that ends with `/`, sorted by key. */
  list(prefix: string, signal: AbortSignal): Promise<StoredObject[]>;
  /** Removes objects, ignoring those that do not exist. */
  remove(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/**
 * Returns the error for a target that refused a request or did not respond. `cause` must not
 * contain its address or credentials.
 */
export function targetError(action: string, key: string, cause: string): TaosError {
  return new TaosError(ErrorCode.MND_APP_ERROR, 'Backup target failed', {
    detail: `the backup target failed to ${action} ${key}: ${cause}`,
  });
}

/** Returns the error for a parameter of the target. `detail` must not quote a secret one. */
export function invalidSetting(detail: string): TaosError {
  return new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, { detail });
}

/** Returns the error for a missing or corrupt object. */
export function damagedObject(key: string, what: string): TaosError {
  return new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
    detail: `backup object ${key} ${what}`,
  });
}

/** Whether an error is that of `damagedObject`, and not a failure of the target or of its key. */
export function isDamage(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.COM_FILE_CORRUPTED;
}

/** Compares listing entries by key. */
export function byKey(a: StoredObject, b: StoredObject): number {
  return a.key < b.key ? -1 : Number(a.key > b.key);
}
