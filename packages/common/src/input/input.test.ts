import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { MemoryFileSystem, pause, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { Account } from '../accounts/account.ts';
import { ResourcePool } from '../accounts/resource-pool.ts';
import { ScratchDisk } from '../fs/scratch-disk.ts';
import { gzipUpTo } from './compression.ts';
import { Input } from './input.ts';

const MIB = 1024 * 1024;
const GZIP = gzipUpTo(2 * MIB, () => new Error('too large'));

function dnode(diskBytes = 64 * MIB): { pool: ResourcePool; open: () => Input } {
  const pool = ResourcePool.of({ input: 2 * MIB, buffers: 32 * MIB, disk: diskBytes });
  const disk = new ScratchDisk({
    fs: new MemoryFileSystem(),
    folder: '/tmp',
    minimum: { bytes: 0 },
  });
  const open = (): Input => {
    const account = new Account(pool);
    const input = new Input(account, disk, MIB);
    onTestFinished(() => {
      input.release();
      account.close();
    });
    return input;
  };
  return { pool, open };
}

/** Lets other senders run between its pieces. */
async function send(input: Input, bytes: Buffer, pieceBytes = 50_000): Promise<Input> {
  for (let at = 0; at < bytes.length; at += pieceBytes)
    await input.append(Buffer.from(bytes.subarray(at, at + pieceBytes)));
  return input;
}

test.each([
  ['a disk', 64 * MIB],
  ['a disk that fills up', 3 * MIB],
  ['no disk', 0],
])(
  'with %s, messages of ten times the memory arrive together, and take turns',
  async (_, diskBytes) => {
    const { pool, open } = dnode(diskBytes);
    const receive = async (i: number): Promise<void> => {
      const sent = randomBytes(MIB - 1000 - i);
      const isCompressed = i % 3 === 0;
      const input = await send(
        open(),
        isCompressed ? gzipSync(sent, { level: 0 }) : sent,
        700 + i * 3000,
      );
      if (isCompressed) await input.decompress(GZIP);
      expect(sent.equals(await input.read())).toBe(true);
      expect(pool.takenBytes('input')).toBeLessThanOrEqual(5 * MIB);
      await pause();
      input.release();
    };
    await Promise.all(Array.from({ length: 20 }, (__, i) => receive(i)));
    expect([pool.takenBytes('input'), pool.takenBytes('buffers'), pool.takenBytes('disk')]).toEqual(
      [0, 0, 0],
    );
  },
);

test('a stalled sender gives up its memory, and may still finish', async () => {
  const { pool, open } = dnode();
  const sent = randomBytes(MIB);
  const input = await send(open(), sent.subarray(0, -1));
  expect(pool.takenBytes('input')).toBeGreaterThan(0);
  await until(() => pool.takenBytes('input') + pool.takenBytes('buffers') === 0);
  await send(input, sent.subarray(-1));
  expect(sent.equals(await input.read())).toBe(true);
});

test('messages that stay in use make way for others, and short ones never wait', async () => {
  const { pool, open } = dnode();
  for (let i = 0; i < 2; i++) await (await send(open(), Buffer.alloc(MIB))).read();
  const waiting = (await send(open(), Buffer.alloc(MIB))).read();
  expect(waiting).toBeInstanceOf(Promise);
  expect((await send(open(), Buffer.alloc(60_000))).read()).toHaveLength(60_000);
  expect(await waiting).toHaveLength(MIB);
  expect(pool.takenBytes('buffers')).toBeGreaterThanOrEqual(MIB);
});

test('the size that gzip states is not trusted', async () => {
  const { pool, open } = dnode();
  const members = (...sizes: number[]): Promise<Input> =>
    send(open(), Buffer.concat(sizes.map((size) => gzipSync(Buffer.alloc(size)))));
  const input = await members(MIB, 5);
  await input.decompress(GZIP);
  expect(await input.read()).toHaveLength(MIB + 5);
  expect(pool.takenBytes('input')).toBe(MIB);
  input.release();
  await expect((await members(2 * MIB, 1)).decompress(GZIP)).rejects.toThrow('too large');
});
