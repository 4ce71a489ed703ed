import { replaceFile, silentLogger } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FeatureLevel } from './feature-level.ts';
import { IdentityFiles } from './identity.ts';

function open(file: ConstructorParameters<typeof FeatureLevel>[0]) {
  const formats: number[] = [];
  const warnings: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (_: string, text: unknown) => warnings.push(String(text)),
  };
  const features = new FeatureLevel(file, logger, (format) => formats.push(format));
  return { features, formats, warnings };
}

test('format 1 is written until the level is heard, and format 2 from then on, over a restart', () => {
  const files = new IdentityFiles(new MemoryFileSystem(), '/data');
  const { features, formats } = open(files);
  expect(formats).toEqual([1]);
  for (const level of [35, 35, 0]) features.raise(level);
  expect(formats).toEqual([1, 2]);
  expect(open(files)).toMatchObject({ features: { level: 35 }, formats: [2], warnings: [] });
});

test.each(['{', '{"level":"35"}', '{"level":35.5}'])(
  'the corrupt file %s is reported and replaced',
  (text) => {
    const fs = new MemoryFileSystem();
    const files = new IdentityFiles(fs, '/data');
    replaceFile(fs, '/data/dnode/featureLevel.json', Buffer.from(text));
    const { features, formats, warnings } = open(files);
    expect(formats).toEqual([1]);
    expect(warnings).toEqual([expect.stringContaining('featureLevel.json cannot be read')]);
    features.raise(35);
    expect(files.readFeatureLevel()).toBe(35);
  },
);

test('a level that cannot be saved still applies', () => {
  const { features, formats, warnings } = open({
    readFeatureLevel: () => 0,
    writeFeatureLevel: () => {
      throw new Error('disk full');
    },
  });
  features.raise(35);
  expect(formats).toEqual([1, 2]);
  expect(warnings).toEqual([expect.stringContaining('disk full')]);
});
