/**
 * Fixture for tests of damaged files: a vnode with everything on disk, and its contents after each
 * version.
 */
import { silentLogger, type FileSystem } from '@tdnode/common';
import { encodeChanges } from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { createVnodeFolder } from '../src/engine/vnode-folder.ts';
import { asWrite, createMeters, metersConfig, submitMeters } from '../src/fixtures/meters.ts';
import { rowsOf } from '../src/fixtures/read-rows.ts';
import { replicationWithoutTransport } from '../src/replication/open-replica.ts';
import { runWrites } from '../src/run-writes.ts';
import { Vnode } from '../src/vnode.ts';

const NOW = 1_600_000_000_000;
const DAY = 86_400_000;

export const FOLDER = '/data/vnode/vnode2';
export const ALONE = { owner: 1, config: { voters: [1], learners: [], arbitrator: false } };
export const CONFIG = metersConfig({ walLevel: 2, fsync: 0, days: 1 });

/** The rows of each table as JSON. An unknown table has none. */
export type Contents = Record<number, string>;

/** A disk with a vnode that has had two flushes, followed by changes and rows in the WAL. */
export interface Example {
  readonly fs: MemoryFileSystem;
  /** The vnode's contents after each version. */
  readonly after: readonly Contents[];
  /** All versions up to this one are flushed. */
  readonly flushedVersion: number;
  /** The WAL segments that the flushes removed, by path. */
  readonly oldLog: ReadonlyMap<string, Uint8Array>;
}

export function openExample(fs: FileSystem): Vnode {
  const services = { fs, clock: new ManualClock(NOW), logger: silentLogger };
  return Vnode.open({ ...services, replication: replicationWithoutTransport(1) }, FOLDER, CONFIG);
}

/** Reads all rows of the vnode. Read errors propagate. */
export function contentsOf(vnode: Vnode): Contents {
  return Object.fromEntries([7, 8, 9, 10].map((uid) => [uid, JSON.stringify(rowsOf(vnode, uid))]));
}

export function makeExample(): Example {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/data/vnode');
  createVnodeFolder({ fs, dataDir: '/data', keepDropped: false }, CONFIG, ALONE);
  const vnode = openExample(fs);
  const after: Contents[] = [contentsOf(vnode)];
  const write = (kind: 'change' | 'submit', payload: Uint8Array): void => {
    const one = asWrite(kind, payload);
    runWrites(vnode, [one]);
    if (one.error !== undefined) throw one.error;
    after.push(contentsOf(vnode));
  };
  const rows = (uid: number, day: number, from: number): void =>
    write(
      'submit',
      submitMeters([
        { uid, rows: [0, 1, 2].map((i) => [NOW - day * DAY + from + i, from + i] as const) },
      ]),
    );
  /** Deletes the second and the third of three rows. */
  const remove = (uid: number, day: number, from: number): void => {
    const [first, last] = [NOW - day * DAY + from + 1, NOW - day * DAY + from + 2];
    write(
      'change',
      encodeChanges([{ kind: 'deleteRows', uid, isStable: false, from: first, to: last }]),
    );
  };
  const oldLog = new Map<string, Uint8Array>();
  const flush = (): void => {
    const name = fs.list(`${FOLDER}/wal`).find((file) => file.endsWith('.log'))!;
    const path = `${FOLDER}/wal/${name}`;
    oldLog.set(path, fs.readFile(path));
    vnode.flush();
  };
  write('change', createMeters([7, 8]));
  for (const uid of [7, 8]) for (const day of [2, 1]) rows(uid, day, 10 * uid);
  flush();
  write('change', createMeters([9]));
  for (const uid of [7, 9]) rows(uid, 1, 200 + uid);
  remove(7, 2, 70);
  rows(7, 2, 71); // rewrites two deleted timestamps
  remove(8, 1, 80);
  flush();
  const { flushedVersion } = vnode.store;
  write('change', createMeters([10]));
  for (const uid of [7, 10, 9, 8]) rows(uid, 1, 400 + uid);
  remove(9, 1, 209);
  fs.syncAll();
  const copy = fs.crash({ data: 'keep', names: 'keep' });
  vnode.close();
  return { fs: copy, after, flushedVersion, oldLog };
}

/** Copies a disk, including unsynced data. */
export function copyOf(fs: MemoryFileSystem): MemoryFileSystem {
  return fs.crash({ data: 'keep', names: 'keep' });
}

/** One way to damage a file: flip a bit of byte `at`, or truncate it there. */
export interface Corruption {
  readonly kind: 'flip' | 'cut';
  readonly at: number;
}

/** Returns bit flips and truncations throughout a file of `bytes` bytes, `stride` apart. */
export function corruptions(bytes: number, stride: number): Corruption[] {
  const found: Corruption[] = [];
  for (let at = 0; at < bytes; at += stride) found.push({ kind: 'flip', at }, { kind: 'cut', at });
  return found;
}

export function corrupt(fs: MemoryFileSystem, file: string, { kind, at }: Corruption): void {
  fs.damage(file, (bytes) => {
    if (kind === 'cut') return bytes.slice(0, at);
    bytes[at]! ^= 1 << (at % 8);
    return bytes;
  });
}
