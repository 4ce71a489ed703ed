/** What a backup target must do. Keys are relative paths with `/`. Every call rejects with TaosError. */
import { ErrorCode, TaosError } from '@tdnode/common';

/** An entry of a listing. */
export interface StoredObject {
  readonly key: string;
  readonly size: number;
}

/** A folder or a bucket. An object appears whole or not at all. */
export interface ObjectStore {
  /** Stores `size` bytes durably. If `chunks` throws, so does this, and nothing is stored. */
  put(
    key: string,
    size: number,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
  /** A part of an object, shorter at its end; all of it without `range`. Undefined: there is no such object. */
  get(
    key: string,
    signal: AbortSignal,
    range?: { readonly offset: number; readonly length: number },
  ): Promise<Uint8Array<ArrayBuffer> | undefined>;
  /** All objects below a prefix that ends with `/`, sorted by key. */
  list(prefix: string, signal: AbortSignal): Promise<StoredObject[]>;
  /** An object that is not there is no error. */
  remove(keys: readonly string[], signal: AbortSignal): Promise<void>;
}

/** The target refused or did not answer. `cause` must not contain its address or credentials. */
export function targetError(action: string, key: string, cause: string): TaosError {
  return new TaosError(ErrorCode.MND_APP_ERROR, 'Backup target failed', {
    detail: `the backup target failed to ${action} ${key}: ${cause}`,
  });
}

/** An object is not what was written. */
export function damagedObject(key: string, what: string): TaosError {
  return new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
    detail: `backup object ${key} ${what}`,
  });
}

/** Orders a listing. */
export function byKey(a: StoredObject, b: StoredObject): number {
  return a.key < b.key ? -1 : Number(a.key > b.key);
}
