/** Links become the deleted rows, which stay those that a scan found before the delete. */
import { crc32 } from 'node:zlib';
import { diskAccountOf, type FileSystem } from '@tdnode/common';
import type { FileOperation, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { A, B, METERS, creationOf } from '../../test/sole-vnode.ts';
import { UndoVnode } from '../../test/undo-vnode.ts';
import { installFiles } from '../replication/install.ts';

const noise = (n: number): number => crc32(String(n));

/** A vnode with one file, whose deletes link from the first row on. */
function withFile(count = 1200, services = {}): UndoVnode {
  const host = new UndoVnode({ undoCopiedValues: 0, ...services });
  for (const uid of [A, B]) {
    const rows = Array.from({ length: count }, (_, at) => ({
      uid,
      at,
      v: noise(at),
      note: `${at}`,
    }));
    host.run(host.submitOf(undefined, rows));
  }
  host.vnode.flush();
  return host;
}

/** Deletes a range, and returns a check that the undo log of a vnode has its rows. */
function deleteRange(host: UndoVnode, id: number, from: number, to: number) {
  const all = [A, B].flatMap((uid) => host.rows(uid).map((row) => [uid, ...row]));
  const expected = all
    .filter(([, at]) => Number(at) >= from && Number(at) <= to)
    .map(String)
    .sort();
  host.delete(id, from, to, METERS);
  return (reader = host) => expect(reader.saved(id)?.map(String).sort()).toEqual(expected);
}

/** Leaves the links as the only names of their files. */
function compact({ vnode }: UndoVnode): void {
  vnode.flush();
  vnode.store.runSlice(Infinity);
}

function settle({ vnode }: UndoVnode): void {
  for (let ticks = 0; ticks < 3; ticks++) {
    vnode.tick();
    while (vnode.runSlice(Infinity) === 'more');
  }
}

const kinds = (host: UndoVnode) =>
  host
    .undoFiles()
    .map((name) => name.split('.')[1]!)
    .filter((kind) => kind !== 'was')
    .sort();
const bytesOf = ({ vnode }: UndoVnode) => {
  const { bytes, replacedBytes } = vnode.undo.usage();
  return vnode.store.stats().fileBytes + bytes + replacedBytes;
};

test.each([1, 5])('twelve deletes, with a flush after each %i, cost their rows', (perFlush) => {
  const host = withFile(9600);
  const before = bytesOf(host);
  const checks = [];
  for (let id = 1; id <= 12; id++) {
    checks.push(deleteRange(host, id, 0, id * 400 - 1));
    if (id % perFlush === 0 || id === 12) host.vnode.flush();
    settle(host);
    expect(bytesOf(host)).toBeLessThan(1.2 * before);
  }
  host.restart();
  for (const check of checks) check();
});

test.each([0, Infinity])(
  'many small tables cost their rows, with %d copied values',
  (undoCopiedValues) => {
    const host = new UndoVnode({ undoCopiedValues });
    const uids = Array.from({ length: 99 }, (_, i) => 401 + i);
    host.change(...creationOf(...uids));
    const counter = (uid: number, at: number) => noise(uid) + 1000 * at + (noise(uid * at) % 1000);
    const rows = uids.flatMap((uid) =>
      Array.from({ length: 200 }, (_, at) => ({ uid, at, v: counter(uid, at) })),
    );
    host.run(host.submitOf(undefined, rows));
    host.vnode.flush();
    const before = bytesOf(host);
    host.change(...uids.map((uid) => host.deletion(uid, 0, 99)), {
      kind: 'keepDeleted',
      undoId: 1,
      rollups: [],
    });
    compact(host);
    settle(host);
    expect(bytesOf(host)).toBeLessThan(1.2 * before);
    const deleted = rows.filter(({ at }) => at < 100);
    expect(host.saved(1)).toEqual(deleted.map(({ uid, at, v }) => [uid, at, v, null]));
  },
);

test('overwritten, hidden and unflushed rows, and dropped tables, are as before', () => {
  const host = withFile();
  host.insert({ at: 5, v: -1 }, { uid: B, at: 900, v: -2 });
  host.change(host.deletion(B, 10, 20));
  host.vnode.flush();
  host.insert({ at: 0, v: -3 }, { at: 999, v: -4 });
  host.vnode.flush();
  host.insert({ at: 7, v: -5 });
  const check = deleteRange(host, 1, 1, 500);
  host.change({ kind: 'dropTables', uids: [B] });
  compact(host);
  settle(host);
  expect(kinds(host)).toEqual(['none', 'rows', 'rows', 'undo']);
  host.inEveryState(check);
});

test('an extract has the rows of all records of its statement', () => {
  const host = withFile();
  host.delete(1, 1);
  host.vnode.flush();
  host.delete(1, 2);
  host.vnode.store.runSlice(Infinity);
  // The second record has pinned the file, but has not linked it yet.
  host.vnode.undo.extract(Infinity);
  host.delete(1, 3);
  host.delete(1, 4);
  compact(host);
  settle(host);
  expect(kinds(host)).not.toContain('seg');
  host.inEveryState(() => expect(host.savedTimes(1)).toEqual([1, 2, 3, 4]));
});

test('a link stays if its whole file was deleted', () => {
  const host = withFile();
  const check = deleteRange(host, 1, 0, Infinity);
  compact(host);
  settle(host);
  expect(kinds(host)).toEqual(['seg', 'undo']);
  check();
});

test('an unflushed delete whose file is compacted gets its own flush', () => {
  const host = withFile();
  const check = deleteRange(host, 1, 0, 9);
  host.vnode.store.compact();
  settle(host);
  expect(kinds(host)).toEqual(['rows', 'undo']);
  check();
});

test('a running undo keeps its position, and a running snapshot its files', () => {
  const host = withFile(9600);
  deleteRange(host, 1, 0, 5000);
  compact(host);
  const [first, second] = host.pages(1)!;
  const snapshot = host.vnode.healer.openSnapshot()!;
  settle(host);
  expect(kinds(host)).toEqual(['rows', 'seg', 'undo']);
  snapshot.release();
  expect(kinds(host)).toEqual(['rows', 'undo']);
  expect(host.page(1, first!.next)).toEqual(second);
});

test('a purge at any step leaves no file and no reservation', () => {
  for (let steps = 1, isRunning = true; isRunning; steps++) {
    const host = withFile(2100);
    host.delete(1, 0, 999, METERS);
    compact(host);
    for (let step = 0; step < steps; step++) host.vnode.undo.extract(-Infinity);
    isRunning = host.vnode.undo.isExtracting;
    host.trim(2);
    expect([host.undoFiles(), host.disk.openPaths.filter((path) => path.includes('undo'))]).toEqual(
      [[], []],
    );
    host.fs.freeBytes = () => 1e6;
    expect(diskAccountOf(host.fs, '/v').roomFor('rewrite')).toBeGreaterThanOrEqual(1e6);
  }
});

/** Runs `check` on what a kill or a power failure before each of `work`'s disk operations would leave. */
function afterEachCrash(
  host: UndoVnode,
  work: () => void,
  check: (after: UndoVnode) => void,
): void {
  const disks: MemoryFileSystem[] = [];
  const crash = (): void => {
    for (const data of ['keep', 'drop'] as const)
      for (const names of ['keep', 'drop'] as const) disks.push(host.disk.crash({ data, names }));
  };
  host.disk.syncAll();
  host.fs.onOperation = crash;
  work();
  crash();
  host.fs.onOperation = undefined;
  for (const disk of disks) {
    const after = new UndoVnode({ undoCopiedValues: 0 });
    after.vnode.close();
    after.fs.removeFolder('/v');
    copyFolder(disk, after.fs, '/v');
    after.restart();
    check(after);
  }
}

function copyFolder(from: FileSystem, to: FileSystem, path: string): void {
  to.makeFolder(path);
  for (const name of from.list(path)) {
    const isFolder = /^(?:wal|meta|tsdb|undo|restore.*)$/.test(name);
    if (isFolder) copyFolder(from, to, `${path}/${name}`);
    else writeFile(to, `${path}/${name}`, from.readFile(`${path}/${name}`));
  }
}

function writeFile(fs: FileSystem, path: string, bytes: Uint8Array): void {
  const handle = fs.open(path, 'create');
  handle.write(bytes, 0);
  handle.sync();
  handle.close();
}

test('after a crash at any step, the rows are there and the work is finished', () => {
  const host = withFile(50);
  const check = deleteRange(host, 1, 0, 9);
  host.vnode.flush();
  afterEachCrash(
    host,
    () => settle(host),
    (after) => {
      check(after);
      settle(after);
      expect(kinds(after)).toEqual(['rows', 'undo']);
      check(after);
    },
  );
});

test('a crash while a statement is given up leaves all of it or nothing', () => {
  const host = withFile(50);
  host.delete(1, 1);
  host.vnode.flush();
  host.delete(1, 2);
  host.vnode.sync();
  afterEachCrash(
    host,
    () => host.vnode.undo.giveUp(1, 'a reason'),
    (after) => expect([undefined, [1, 2]]).toContainEqual(after.savedTimes(1)),
  );
});

test.each<FileOperation | 'room'>([
  'room',
  'open',
  'create',
  'write',
  'sync',
  'rename',
  'syncFolder',
  'unlink',
])('without %s the link serves, until a retry succeeds', (operation) => {
  const host = withFile(100);
  const check = deleteRange(host, 1, 0, 49);
  compact(host);
  if (operation === 'room') host.fs.freeBytes = () => 10;
  else host.fs.fail({ operation, code: 'ENOSPC', pathPart: '/undo', times: Infinity });
  settle(host);
  expect(kinds(host).filter((kind) => kind === 'seg')).toHaveLength(1);
  expect(host.warnings).toEqual([expect.stringContaining('change 1 keeps a whole file')]);
  host.fs.heal();
  host.fs.freeBytes = () => Infinity;
  check();
  host.clock.advance(2000);
  settle(host);
  expect(kinds(host)).toEqual(['rows', 'undo']);
  check();
});

test.each(['.undo', '.seg'])('a link stays if the file %s was emptied', (suffix) => {
  const host = withFile(50);
  deleteRange(host, 1, 0, 9);
  compact(host);
  writeFile(
    host.fs,
    `/v/undo/${host.undoFiles().find((name) => name.endsWith(suffix))}`,
    new Uint8Array(0),
  );
  settle(host);
  expect(kinds(host)).toEqual(['seg', 'undo']);
  expect(() => host.saved(1)).toThrow(suffix);
});

/** Installs a snapshot, and returns the bytes of its undo files. */
function copy(from: UndoVnode, to: UndoVnode): number {
  const snapshot = from.vnode.healer.openSnapshot()!;
  const staged = snapshot.files.map(({ name, size }, i) => {
    writeFile(to.fs, `/staged${i}`, snapshot.read(i, 0, size));
    return { name, size, path: `/staged${i}` };
  });
  snapshot.release();
  to.fs.syncFolder('/');
  to.vnode.reopenFiles(() => installFiles(to.fs, '/v', staged));
  return staged.reduce((sum, { name, size }) => sum + (name.startsWith('undo/') ? size : 0), 0);
}

test.each([
  { isLive: true, hasLinks: true },
  { isLive: false, hasLinks: true },
  { isLive: true, hasLinks: false },
])('a snapshot sends a linked file once: %j', ({ isLive, hasLinks }) => {
  const host = withFile();
  const fileBytes = bytesOf(host);
  const checks = [1, 2, 3].map((id) => deleteRange(host, id, 0, 10 * id));
  if (isLive) host.vnode.flush();
  else compact(host);
  const target = new UndoVnode();
  if (!hasLinks) target.fs.fail({ operation: 'link', code: 'EPERM', times: Infinity });
  const sent = copy(host, target);
  expect(sent).toBe(host.vnode.undo.usage().snapshotBytes);
  expect(Math.floor(sent / fileBytes)).toBe(isLive ? 0 : 1);
  expect(target.undoFiles()).toEqual(host.undoFiles());
  for (const check of checks) check(target);
});

test('a crash while a snapshot is installed loses no link', () => {
  const host = withFile(50);
  const check = deleteRange(host, 1, 0, 9);
  host.vnode.flush();
  afterEachCrash(host, () => copy(host, host), check);
});

test('a snapshot passes on what was given up, and a link that cannot be made gives up', () => {
  const host = withFile(50);
  for (const id of [1, 2]) host.delete(id, id);
  host.vnode.flush();
  host.vnode.undo.giveUp(1, 'a reason');
  const target = new UndoVnode();
  target.fs.fail({ operation: 'link', code: 'EIO' });
  target.fs.fail({ operation: 'create', code: 'EIO', pathPart: '.seg.open' });
  copy(host, target);
  expect(target.undoFiles()).toEqual(['1.lost', '2.lost']);
});
