import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { SqlType } from '@tdnode/common';
import { expect, onTestFinished, test } from 'vitest';
import { checkedGroups } from './checked-groups.ts';
import { Dump } from './dump.ts';
import { DumpFolder, type Manifest } from './manifest.ts';
import { DataFile } from './parquet-writer.ts';
import { TableDigest } from './table-digest.ts';

/** Reads a file that holds `stored` and has the checksum of `summed`; returns the warnings. */
async function read(stored: number[], summed: number[], isEarlyRelease: boolean) {
  const folder = new DumpFolder(fs.mkdtempSync(path.join(tmpdir(), 'taosdump-')));
  onTestFinished(() => fs.rmSync(folder.path, { recursive: true }));
  const columns = [{ name: 'v', type: SqlType.DOUBLE, bytes: 8 }];
  const out = new DataFile({
    path: folder.filePath('f'),
    columns,
    precision: 'ms',
    requiredAt: -1,
    notes: {},
  });
  out.add('t', [stored], stored.length);
  const digest = new TableDigest(1);
  digest.add([summed], 0, summed.length);
  const tables = [{ name: 't', rows: digest.rows, crc: digest.hex() }];
  folder.addProgress({
    file: 'f',
    db: 'd',
    schema: 't',
    kind: 'rows',
    bytes: out.finish(),
    tables,
  });
  folder.writeManifest({
    version: 1,
    ended: 'then',
    ...(!isEarlyRelease && { files: 1 }),
  } as Manifest);
  const dump = new Dump(folder.path);
  for await (const group of checkedGroups(dump, dump.records[0]!, columns))
    expect(group.columns).toEqual([new Float64Array(stored)]);
  return dump.warnings;
}

test('other values, missing rows and extra rows are damage', async () => {
  expect(await read([1, 2], [1, 2], false)).toEqual([]);
  await expect(read([1, 2], [1, 3], true)).rejects.toThrow('is damaged: t has 2 rows');
  await expect(read([0], [0, 2], true)).rejects.toThrow('is damaged: t has 1 rows');
  await expect(read([0, 2], [0], true)).rejects.toThrow('is damaged: t has 2 rows');
});

test('a dump in which release 0.1.0 lost the sign of zero opens with a warning', async () => {
  expect(await read([0, 0], [0, -0], true)).toEqual([expect.stringContaining('the sign of zero')]);
  await expect(read([0, 0], [0, -0], false)).rejects.toThrow('is damaged');
});
