import { crc32, gzipSync } from 'node:zlib';
import { SqlType } from '@tdnode/common';
import { ByteWriter } from 'hyparquet-writer';
import { writePageHeader } from 'hyparquet-writer/src/datapage.js';
import { parquetHeader } from 'hyparquet/src/column.js';
import { expect, test } from 'vitest';
import { ParquetReader } from './reader.ts';
import { ParquetWriter } from './writer.ts';

const VALUES = [1.5, -0, 3];
/** The first page follows the signature. */
const FIRST_PAGE = 4;

/** Reads a file of one page, whose body `change` may damage. That returns the page's checksum, if any. */
async function readPage(change: (body: Buffer) => number | undefined): Promise<unknown[]> {
  let file = Buffer.alloc(0);
  const writer = new ParquetWriter({
    columns: [{ name: 'v', type: SqlType.DOUBLE, precision: 'ms' }],
    createdBy: 'a test',
    gzip: (input) => gzipSync(input, { level: 0 }),
    write: (bytes) => void (file = Buffer.concat([file, bytes])),
  });
  writer.add([VALUES], VALUES.length);
  writer.finish();
  const read = async (from: number, to: number): Promise<ArrayBuffer> => {
    const { buffer } = new Uint8Array(file.subarray(from, to));
    if (from !== FIRST_PAGE) return buffer;
    const input = { view: new DataView(buffer), offset: 0 };
    const header = parquetHeader(input);
    const body = Buffer.from(buffer, input.offset);
    const page = new ByteWriter();
    writePageHeader(page, { ...header, crc: change(body) });
    page.appendBytes(body);
    return page.getBuffer();
  };
  const reader = await ParquetReader.open({ size: file.length, read });
  const [page] = await reader.pages(reader.groups[0]!, reader.columns[0]!);
  return [...page!.values];
}

test("a page's checksum is verified", async () => {
  expect(await readPage((body) => crc32(body) | 0)).toEqual(VALUES);
  await expect(readPage((body) => crc32(body) ^ 1)).rejects.toThrow(
    'column v has a wrong checksum',
  );
});

test("without one, gzip's is", async () => {
  const changeLastValue = (body: Buffer) => void (body[body.length - 10]! ^= 1);
  await expect(readPage(changeLastValue)).rejects.toThrow('wrong gzip checksum');
});
