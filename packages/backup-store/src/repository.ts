/**
 * The layout of backups in an object store: docs/internals/formats/backup.md. Everything that is
 * read is checked against its checksum.
 */
import { crc32 } from 'node:zlib';
import { yieldToEventLoop } from '@tdnode/common';
import type { ImageFile } from '@tdnode/contracts';
import type {
  ClusterBackup,
  DatabaseBackup,
  Listed,
  ObjectRef,
  Timeline,
  WalIndex,
} from './manifest.ts';
import { damagedObject, isDamage, type ByteRange, type ObjectStore } from './object-store.ts';
import { inOrder } from './order.ts';

const FORMAT = 1;
/** Files are read in pieces of this size. */
const READ_BYTES = 4 * 1024 * 1024;
const DAMAGED = 'damaged/';
const KEY = /^[\w%-][\w%.-]*(?:\/[\w%-][\w%.-]*)*$/;

/** The id of a backup that a cluster begins at a time. Ids sort by that time. */
export function backupId(timeMs: number, clusterId: string): string {
  return `${new Date(timeMs).toISOString().replaceAll(/[-:.]/g, '')}-${clusterTag(clusterId)}`;
}

/**
 * Returns the short form of a cluster id that is used in keys. The ids of its backups and archives
 * end with it.
 */
export function clusterTag(clusterId: string): string {
  return clusterId.replaceAll(/\W/g, '').slice(0, 8);
}

/** The id of a database. It tells those of one name apart, and a restore under that name keeps it. */
export function databaseId(
  clusterId: string,
  db: { readonly created: number; readonly inheritedId?: string | undefined },
): string {
  return db.inheritedId ?? `${clusterTag(clusterId)}-${Math.floor(db.created)}`;
}

/**
 * Escapes a database name for use in a key. Characters other than lower-case letters, digits and
 * `_` become `%` and two hex digits per byte.
 */
function keyPart(db: string): string {
  return db.replaceAll(/[^a-z0-9_]/gu, (character) =>
    Buffer.from(character).toString('hex').replaceAll(/../g, '%$&'),
  );
}

/** One job's view of the target. `signal` aborts its calls. */
export class Repository {
  readonly store: ObjectStore;
  readonly signal: AbortSignal;
  /** See `unencryptedKeys`. Manifests carry their own mark. */
  readonly #unencrypted = new Set<string>();

  constructor(store: ObjectStore, signal: AbortSignal) {
    this.store = store;
    this.signal = signal;
  }

  /**
   * The backups of one database or of all, oldest first. A damaged manifest throws, unless
   * `onDamaged` takes its error.
   */
  async databaseBackups(
    db?: string,
    onDamaged?: (error: unknown) => void,
  ): Promise<DatabaseBackup[]> {
    const prefix = db === undefined ? 'databases/' : `databases/${keyPart(db)}/`;
    return inOrder(await this.#manifests<DatabaseBackup>(prefix, onDamaged));
  }

  /** Returns the cluster backups, oldest first. */
  async clusterBackups(onDamaged?: (error: unknown) => void): Promise<ClusterBackup[]> {
    return inOrder(await this.#manifests<ClusterBackup>('clusters/', onDamaged));
  }

  async #manifests<T>(prefix: string, onDamaged?: (error: unknown) => void): Promise<T[]> {
    const found: T[] = [];
    for (const { key } of await this.store.list(prefix, this.signal)) {
      if (!key.endsWith('.json')) continue;
      try {
        let isUnencrypted = false;
        const bytes = await this.store.get(
          key,
          this.signal,
          undefined,
          () => (isUnencrypted = true),
        );
        if (bytes === undefined) continue; // It has just been pruned.
        // The mark replaces whatever the object says of itself.
        const unencryptedKey = isUnencrypted ? key : undefined;
        found.push({ ...(decodeJson(key, bytes) as T), unencryptedKey });
      } catch (error) {
        if (onDamaged === undefined || !isDamage(error)) throw error;
        onDamaged(error);
      }
    }
    return found;
  }

  /** The key of a manifest. */
  keyOf(backup: DatabaseBackup | ClusterBackup): string {
    return 'db' in backup
      ? `databases/${keyPart(backup.db)}/${backup.id}.json`
      : `clusters/${backup.id}.json`;
  }

  /** Completes a backup. */
  putManifest(backup: DatabaseBackup | ClusterBackup): Promise<void> {
    return this.#putJson(this.keyOf(backup), backup);
  }

  /** Returns a cluster's timeline, or undefined if it has none. */
  async timeline(clusterId: string): Promise<Timeline | undefined> {
    return (await this.#manifests<Timeline>(`timelines/${clusterTag(clusterId)}/`)).at(-1);
  }

  /** Replaces a cluster's timeline. Its key has the time, so a deposed mnode leader cannot overwrite a later one. */
  async putTimeline(timeline: Timeline): Promise<void> {
    const prefix = `timelines/${clusterTag(timeline.clusterId)}/`;
    const own = `${prefix}${backupId(timeline.writtenAt, timeline.clusterId)}.json`;
    await this.#putJson(own, timeline);
    const keys = (await this.store.list(prefix, this.signal)).map(({ key }) => key);
    await this.store.remove(
      keys.filter((key) => key < own),
      this.signal,
    );
  }

  /** The keys of the objects that `verify backup` has rejected. */
  async damagedKeys(): Promise<Set<string>> {
    const marks = await this.store.list(DAMAGED, this.signal);
    return new Set(marks.map(({ key }) => key.slice(DAMAGED.length)));
  }

  /** Adds an object to `damagedKeys`. */
  async markDamaged(key: string): Promise<void> {
    if (KEY.test(key)) await this.putBytes(DAMAGED + key, Buffer.from('damaged\n'));
  }

  /** Removes objects from `damagedKeys`. */
  unmarkDamaged(keys: readonly string[]): Promise<void> {
    return this.store.remove(
      keys.map((key) => DAMAGED + key),
      this.signal,
    );
  }

  /** Where one cluster's files of a database are. Clusters that share a target share no object. */
  filesPrefix(db: string, clusterId: string): string {
    return `files/${keyPart(db)}/${clusterTag(clusterId)}/`;
  }

  /**
   * The object for a snapshot's file, or for its piece at `offset`. The key has the content's size
   * and CRC-32 instead of the file's sequence number. It also has the vgroup, and the time
   * partition or offset, so that few objects could collide.
   */
  objectOf(prefix: string, vgId: number, { name, size, crc }: ImageFile, offset = 0): ObjectRef {
    const [folder = '', base = ''] = name.split('/');
    const isSegment = base.endsWith('.seg');
    const place = isSegment ? `p${base.slice(0, base.lastIndexOf('-'))}` : `${folder}${offset}`;
    return { key: `${prefix}${vgId}-${place}-${size}-${crc.toString(16)}`, size, crc };
  }

  /** Stores a small object. */
  async putBytes(key: string, bytes: Uint8Array): Promise<ObjectRef> {
    await this.store.put(key, bytes.length, [bytes], this.signal);
    return { key, size: bytes.length, crc: crc32(bytes) };
  }

  /**
   * Streams an object in pieces. The last piece is yielded only if the checksum matches; an empty
   * object has one empty piece.
   */
  async *read({ key, size, crc }: ObjectRef): AsyncGenerator<Uint8Array<ArrayBuffer>> {
    if (!KEY.test(key)) throw damagedObject(JSON.stringify(key), 'has an invalid name');
    if (size === 0) yield new Uint8Array(0);
    let found = 0;
    for (let offset = 0; offset < size; offset += READ_BYTES) {
      this.signal.throwIfAborted();
      const length = Math.min(READ_BYTES, size - offset);
      const bytes = await this.#get(key, { offset, length });
      if (bytes === undefined) throw damagedObject(key, 'is missing');
      if (bytes.length !== length) throw damagedObject(key, `is not ${size} bytes long`);
      found = crc32(bytes, found);
      if (offset + length === size && found !== crc)
        throw damagedObject(key, 'has a wrong checksum');
      yield bytes;
    }
  }

  /** Reads an object into memory. */
  async readAll(object: ObjectRef): Promise<Uint8Array<ArrayBuffer>> {
    const pieces: Uint8Array<ArrayBuffer>[] = [];
    for await (const piece of this.read(object)) pieces.push(piece);
    if (pieces.length === 1) return pieces[0]!;
    const bytes = new Uint8Array(object.size);
    for (const [at, piece] of pieces.entries()) {
      bytes.set(piece, at * READ_BYTES);
      // The catalog of ten million tables has hundreds of megabytes.
      await yieldToEventLoop();
    }
    return bytes;
  }

  /** Where all archives of a database are. */
  walPrefix(db: string): string {
    return `wal/${keyPart(db)}/`;
  }

  /** The start of the keys of one step of an archive. */
  stepPrefix(db: string, archive: string, seq: number): string {
    return `${this.walPrefix(db)}${archive}/${String(seq).padStart(12, '0')}`;
  }

  /** Completes a step. `term` keeps a deposed mnode leader from overwriting its successor's index. */
  putIndex(db: string, archive: string, term: number, index: WalIndex): Promise<void> {
    return this.#putJson(`${this.stepPrefix(db, archive, index.seq)}-${term}.json`, index);
  }

  /** The keys of the indexes that continue a backup, in order. */
  async indexKeys({ db, wal }: DatabaseBackup): Promise<string[]> {
    if (wal === undefined) return [];
    const first = this.stepPrefix(db, wal.archive, wal.seq);
    if (!KEY.test(first)) throw damagedObject(JSON.stringify(first), 'has an invalid name');
    const objects = await this.store.list(`${this.walPrefix(db)}${wal.archive}/`, this.signal);
    return objects.map(({ key }) => key).filter((key) => key.endsWith('.json') && key >= first);
  }

  /** Throws if the index is missing or damaged. */
  async index(key: string): Promise<WalIndex> {
    const bytes = await this.#get(key);
    if (bytes === undefined) throw damagedObject(key, 'is missing');
    return decodeJson(key, bytes) as WalIndex;
  }

  /** Returns the archive's last step since a backup, or undefined if there is none. */
  async lastIndex(backup: DatabaseBackup): Promise<WalIndex | undefined> {
    const key = (await this.indexKeys(backup)).at(-1);
    return key === undefined ? undefined : this.index(key);
  }

  /**
   * The objects that this view has read without encryption, although a key is set. A listing reads
   * all manifests, so only those of `used` count.
   */
  unencryptedKeys(used: readonly Listed[]): string[] {
    const manifests = used.flatMap(({ unencryptedKey }) => unencryptedKey ?? []);
    return [...manifests, ...this.#unencrypted];
  }

  #get(key: string, range?: ByteRange): Promise<Uint8Array<ArrayBuffer> | undefined> {
    return this.store.get(key, this.signal, range, () => this.#unencrypted.add(key));
  }

  async #putJson(key: string, content: object): Promise<void> {
    const wrapped = { format: FORMAT, crc32: crc32(JSON.stringify(content)), content };
    await this.putBytes(key, Buffer.from(`${JSON.stringify(wrapped)}\n`));
  }
}

function decodeJson(key: string, bytes: Uint8Array): unknown {
  let wrapped: { format?: unknown; crc32?: unknown; content?: unknown } | null;
  try {
    wrapped = JSON.parse(new TextDecoder().decode(bytes)) as typeof wrapped;
  } catch {
    throw damagedObject(key, 'is not JSON');
  }
  if (wrapped?.format !== FORMAT)
    throw damagedObject(key, `is not of format ${FORMAT}, which this release reads`);
  if (wrapped.content === undefined || wrapped.crc32 !== crc32(JSON.stringify(wrapped.content)))
    throw damagedObject(key, 'has a wrong checksum');
  return wrapped.content;
}
