import { createSecretKey, randomBytes, type KeyObject } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { ErrorCode, defaultConfig, errorMessageOf } from '@tdnode/common';
import { expect, onTestFinished, test } from 'vitest';
import { EncryptingStore } from './encrypting-store.ts';
import { FolderStore } from './folder-store.ts';
import { ObjectCipher } from './object-cipher.ts';
import type { ObjectStore } from './object-store.ts';
import { Repository } from './repository.ts';
import { openTarget } from './target.ts';

const { signal } = new AbortController();
const CONTENT = 65_536;
const FRAME = CONTENT + 32;
const KEY = Buffer.alloc(32, 0xfb);
const secret = createSecretKey(KEY);

function newFolder(): string {
  const folder = mkdtempSync(`${tmpdir()}/tdnode-encrypted-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function storeIn(folder: string, key: KeyObject | undefined): ObjectStore {
  return new EncryptingStore(new FolderStore(folder), key);
}

function fileOf(folder: string, key: string): string {
  return `${folder}/encrypted/${key}.${new ObjectCipher(secret).keyId}`;
}

function put(store: ObjectStore, key: string, bytes: Uint8Array): Promise<void> {
  return store.put(key, bytes.length, [bytes.subarray(0, 7), bytes.subarray(7)], signal);
}

test.each([0, 1, CONTENT - 1, CONTENT, CONTENT + 1, 3 * CONTENT])(
  'an object of %i bytes keeps its size and ranges',
  async (size) => {
    const store = storeIn(newFolder(), secret);
    const bytes = randomBytes(size);
    await put(store, 'a/x', bytes);
    expect(await store.list('a/', signal)).toEqual([{ key: 'a/x', size }]);
    expect(bytes.equals((await store.get('a/x', signal))!)).toBe(true);
    for (const offset of [0, 1, CONTENT - 1, CONTENT, size].filter((one) => one <= size)) {
      for (const length of [1, CONTENT, 2 * CONTENT + 1]) {
        const read = await store.get('a/x', signal, { offset, length });
        expect(bytes.subarray(offset, offset + length).equals(read!)).toBe(true);
      }
    }
  },
);

test('an object of format 1 is read', async () => {
  const folder = newFolder();
  const stored = Buffer.from(
    '01010101010101010101010101010101dfe190869b9760a67a43eced246317d6568de733',
    'hex',
  );
  await put(new FolderStore(folder), 'encrypted/a/x.f7395fe0869746c1', stored);
  expect(Buffer.from((await storeIn(folder, secret).get('a/x', signal))!).toString()).toBe('rows');
});

test('a changed, truncated, reordered or replaced object is damaged', async () => {
  const folder = newFolder();
  const store = storeIn(folder, secret);
  const bytes = randomBytes(2 * CONTENT);
  const written = async (key: string): Promise<Buffer> => {
    await put(store, key, bytes);
    return readFileSync(fileOf(folder, key));
  };
  const [other, earlier, good] = [await written('a/y'), await written('a/x'), await written('a/x')];
  const frame = (i: number, of = good): Buffer => of.subarray(i * FRAME, (i + 1) * FRAME);
  const changes = [
    ...[0, 100, FRAME - 1, FRAME, good.length - 1].map((at) => good.with(at, good[at]! ^ 1)),
    ...[0, 5, 100, FRAME, 2 * FRAME, good.length - 1].map((end) => good.subarray(0, end)),
    Buffer.concat([good, Buffer.of(0)]),
    Buffer.concat([frame(1), frame(0), frame(2)]),
    Buffer.concat([frame(0), frame(2)]),
    Buffer.concat([frame(0), frame(1, earlier), frame(2)]),
    other,
    bytes,
  ];
  for (const changed of changes) {
    writeFileSync(fileOf(folder, 'a/x'), changed);
    for (const range of [undefined, { offset: 0, length: bytes.length }])
      await expect(store.get('a/x', signal, range)).rejects.toMatchObject({
        code: ErrorCode.COM_FILE_CORRUPTED,
      });
  }
});

test('a damaged manifest does not hide the others', async () => {
  const folder = newFolder();
  const repository = new Repository(storeIn(folder, secret), signal);
  const users = { key: 'users', size: 0, crc: 0 };
  for (const id of ['1', '2'])
    await repository.putManifest({ id, clusterId: 'c', takenAt: 0, databases: [], users });
  writeFileSync(fileOf(folder, 'clusters/1.json'), '');
  const problems: string[] = [];
  const found = await repository.clusterBackups((error) => problems.push(errorMessageOf(error)));
  expect(found.map(({ id }) => id)).toEqual(['2']);
  expect(problems).toEqual(['backup object clusters/1.json is truncated']);
});

test.each([
  ['Backup key is missing', undefined],
  ['Backup key is wrong', createSecretKey(randomBytes(32))],
])('%s is reported, and the object is left alone', async (message, key) => {
  const folder = newFolder();
  await put(storeIn(folder, secret), 'a/x', Buffer.from('rows'));
  const store = storeIn(folder, key);
  const error = { code: ErrorCode.MND_APP_ERROR, message };
  await expect(store.list('a/', signal)).rejects.toMatchObject(error);
  await expect(store.get('a/x', signal)).rejects.toMatchObject(error);
  await store.remove(['a/x'], signal);
  expect(await storeIn(folder, secret).get('a/x', signal)).toHaveLength(4);
});

test('an unencrypted object is read, stays when it is rewritten, and is removed with its copy', async () => {
  const folder = newFolder();
  const store = storeIn(folder, secret);
  await put(new FolderStore(folder), 'a/x', Buffer.from('rows'));
  expect(await store.get('a/x', signal, { offset: 1, length: 2 })).toHaveLength(2);
  expect(await store.list('a/', signal)).toEqual([{ key: 'a/x', size: 4, needsRewrite: true }]);
  await put(store, 'a/x', Buffer.from('rows'));
  expect(await store.list('a/', signal)).toEqual([{ key: 'a/x', size: 4 }]);
  expect(readFileSync(`${folder}/a/x`, 'utf8')).toBe('rows');
  await store.remove(['a/x'], signal);
  expect(await store.get('a/x', signal)).toBeUndefined();
});

/** Opens a target that has `a/x`, with a key file of this content, or else with the variable. */
async function readWith(file: string | Buffer | undefined, variable?: string): Promise<string> {
  const folder = newFolder();
  await put(storeIn(folder, secret), 'a/x', Buffer.from('rows'));
  if (file !== undefined) writeFileSync(`${folder}/key`, file);
  const backupKeyFile = file === undefined && variable !== undefined ? '' : `${folder}/key`;
  const config = defaultConfig({ backupTarget: `file://${folder}`, backupKeyFile });
  return openTarget(config, { TAOS_BACKUP_KEY: variable })
    .then(async (store) => Buffer.from((await store!.get('a/x', signal))!).toString())
    .catch(errorMessageOf);
}

const HEX = KEY.toString('hex');

test.each([
  [`${HEX}\n`, 'ignored'],
  [`\uFEFF${HEX.toUpperCase()} \r\n`, undefined],
  [Buffer.from(`\uFEFF${HEX}\r\n`, 'utf16le'), undefined],
  [KEY.toString('base64url'), undefined],
  [undefined, KEY.toString('base64')],
])('the key is the same in each spelling (%#)', async (file, variable) => {
  expect(await readWith(file, variable)).toBe('rows');
});

test.each([
  ['the file of backupKeyFile cannot be read: ENOENT', undefined, undefined],
  ['the file of backupKeyFile is empty', '\n', HEX],
  ['the file of backupKeyFile is not a short text file', KEY, undefined],
  ['the file of backupKeyFile has 63 characters', HEX.slice(1), undefined],
  ['TAOS_BACKUP_KEY is empty', undefined, ''],
])('%s', async (message, file, variable) => {
  const error = await readWith(file, variable);
  expect(error).toContain(message);
  expect(error).not.toContain('fbfb');
});
