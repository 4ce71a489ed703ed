import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ImportError } from '../import-error.ts';
import { load } from '../testing/fake-import.ts';
import { row, workbookOf, zipOf } from '../testing/workbooks.ts';

const CSV = 'ts,v,s\n1,2,a\n';

test.each([CSV, '{"ts":1,"v":2,"s":"a"}'])('%j may be compressed', async (text) => {
  for (const file of [gzipSync(text), await zipOf({ 'a/b': text, '__MACOSX/a/._b': 'x' })])
    expect((await load(file)).rows).toBe("(1,2,'a')");
});

test('what is not read is named', async () => {
  expect((await load(CSV, { options: { sheet: '2' } })).notes.join()).toContain(
    'sheet is not used',
  );
  await expect(load(await zipOf({ a: CSV, b: CSV }))).rejects.toThrow('2 files ("a", "b")');
  await expect(load(await zipOf({ a: CSV }), { isPipe: true })).rejects.toThrow('from a pipe');
  await expect(load(gzipSync(gzipSync(CSV)))).rejects.toThrow('holds a gzip file');
  await expect(load(gzipSync(`${'a.csv'.padEnd(257, '\0')}ustar\0${CSV}`))).rejects.toThrow(
    'tar archive',
  );
});

test('a cut or changed archive is refused', async () => {
  for (const file of [gzipSync(CSV), await workbookOf({ a: row(1, 2, 'a') })])
    for (const length of [10, file.length >> 1, file.length - 6])
      await expect(load(file.subarray(0, length))).rejects.toThrow('cut off or damaged');
  const changed = Buffer.from(await zipOf({ a: CSV }, 0));
  changed.write('3', changed.indexOf('2,a'));
  await expect(load(changed)).rejects.toThrow(/damaged: .*CRC/);
});

test('an archive that expands too far is refused, also if it understates its size', async () => {
  const file = Buffer.from(await zipOf({ a: 'x'.repeat(33 << 20) }));
  await expect(load(file)).rejects.toThrow('more than 32 MiB and 200 times its size');
  await expect(load(file, { options: { max_expansion: '2000' } })).rejects.toThrow(
    'no column of the file is the timestamp',
  );
  file.writeUInt32LE(1000, file.lastIndexOf('PK\x01\x02') + 24);
  await expect(load(file)).rejects.toThrow('cut off or damaged');
});

test('JSON with any piece repeated is read or refused', async () => {
  const valid = '[{"ts":1,"a":{"b":["\\n"]}},\n';
  for (let at = 0; at < valid.length; at++) {
    const pumped = valid.slice(0, at) + valid.slice(at, at + 2).repeat(20_000) + valid.slice(at);
    const outcome = await load(valid.repeat(2) + pumped, { options: { ignore: 'a' } }).catch(
      (error: unknown) => error,
    );
    if (!(outcome instanceof ImportError)) expect(outcome).toHaveProperty('read');
  }
});
