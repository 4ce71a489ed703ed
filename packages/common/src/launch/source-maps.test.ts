import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { release } from './release.ts';
import { withSourcePositions } from './source-maps.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-maps-'));
afterAll(() => rmSync(folder, { recursive: true }));

const compiled = path.join(import.meta.dirname, '../../dist/launch/bundles.js');
const map = JSON.parse(readFileSync(`${compiled}.map`, 'utf8')) as SourceMapPayload;

function writeMap(name: string, builtAt: string): void {
  const text = JSON.stringify({ ...map, x_built_at: builtAt });
  writeFileSync(path.join(folder, `${name}.cjs.map.gz`), gzipSync(text));
}

test("each call gets the position that Node's own reader finds", () => {
  writeMap('a', release.builtAt);
  const oracle = new SourceMap(map);
  const frames: string[] = [];
  const expected: string[] = [];
  for (const [line, text] of readFileSync(compiled, 'utf8').split('\n').entries()) {
    if (!text.endsWith(');')) continue;
    for (const { index } of text.matchAll(/\(/gu)) {
      const entry = oracle.findEntry(line, index) as SourceMapping;
      const { originalSource, originalLine, originalColumn } = entry;
      frames.push(`at f (${folder}/a.cjs:${line + 1}:${index + 1})`);
      expected.push(`at f (${originalSource}:${originalLine + 1}:${originalColumn + 1})`);
    }
  }
  expect(frames.length).toBeGreaterThan(20);
  expect(withSourcePositions(frames.join('\n'), folder)).toBe(expected.join('\n'));
});

test('a frame stays if its map is missing, damaged, too short or of another build', () => {
  writeMap('a', release.builtAt);
  writeMap('newer', '2030-01-01 00:00:00');
  writeFileSync(path.join(folder, 'damaged.cjs.map.gz'), 'x');
  const frames = ['none.cjs:6:9', 'damaged.cjs:6:9', 'a.cjs:9999:1', 'newer.cjs:6:9', 'a.js:6:9'];
  const stack = frames.map((frame) => `at ${folder}/${frame}`).join('\n');
  expect(withSourcePositions(stack, folder)).toBe(stack);
});
