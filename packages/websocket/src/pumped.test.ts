/** Messages that are built to take much more memory or stack than their size. */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { readText } from './messages.ts';
import { readJsonTags } from './prepared/json-tags.ts';
import { readRawBlock } from './raw-block-reader.ts';

test('a deeply nested request is invalid', () => {
  const nested = (depth: number): string =>
    `{"action":"a","args":${'['.repeat(depth)}${']'.repeat(depth)}}`;
  expect(readText(nested(255))).toBeDefined();
  expect(readText(nested(256))).toBeUndefined();
});

test('tags may come with millions of escapes', () => {
  const message = readText(`{"action":"a","args":{"tags":[1],"x":"${'\\n'.repeat(4_000_000)}"}}`)!;
  const [tag] = readJsonTags(message, [{ name: 't', type: SqlType.INT, bytes: 4, colId: 1 }]);
  expect(String(tag!.data)).toBe('1');
});

test('the rows of a raw block cannot share a string', () => {
  const [rows, length] = [100, 1000];
  const block = Buffer.alloc(37 + rows * 4 + 2 + length);
  block.writeUInt32LE(rows, 8);
  block.writeUInt32LE(1, 12);
  block[28] = SqlType.BINARY;
  block.writeUInt32LE(2 + length, 33);
  block.writeUInt16LE(length, 37 + rows * 4);
  expect(() => readRawBlock(block)).toThrow('invalid parameters');
});
