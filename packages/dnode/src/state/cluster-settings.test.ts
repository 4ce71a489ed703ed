import {
  SharedSettings,
  defaultConfig,
  parseConfig,
  replaceFile,
  settingValuesOf,
  silentLogger,
} from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ClusterSettings } from './cluster-settings.ts';
import { IdentityFiles } from './identity.ts';

const own = defaultConfig();
const cluster = { ...own, timezone: 'Asia/Tokyo', dropGrace: 5 };
const sent = { version: 7, values: settingValuesOf(cluster) };

function start(fs: MemoryFileSystem, lines = '') {
  const file = parseConfig(lines, 'taos.cfg', own);
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: string, text: string) => void warnings.push(text) };
  return { settings: new ClusterSettings(file, new IdentityFiles(fs, '/data'), logger), warnings };
}

function withFile(name: string, text: string): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/data/dnode');
  replaceFile(fs, `/data/dnode/${name}`, Buffer.from(text));
  return fs;
}

test("the cluster's values apply in all threads and after a restart, with one warning each", () => {
  const fs = new MemoryFileSystem();
  const { settings, warnings } = start(fs);
  const { mnodeConfig } = settings;
  const elsewhere = new SharedSettings(settings.shared.buffer);
  expect(elsewhere.zone().name).toBe('UTC');
  settings.adopt(sent);
  settings.adopt({ ...sent, version: 8 });
  expect([elsewhere.zone().name, mnodeConfig.dropGraceMs]).toEqual(['Asia/Tokyo', 5000]);
  expect(warnings).toEqual([
    expect.stringContaining("timezone is 'Asia/Tokyo' in the cluster, which overrides 'UTC'"),
    expect.stringContaining('dropGrace'),
  ]);
  const restarted = start(fs);
  expect(restarted.settings.config).toEqual({ ...cluster, unset: expect.any(Array) });
  expect([restarted.settings.report.version, restarted.warnings]).toEqual([0, []]);
});

test('the backup parameters that release 0.3.0 has saved apply to vnodes, but not to this mnode', () => {
  const fs = withFile('backupParameters.json', '{"backupWal": 1}');
  const { settings } = start(fs);
  expect([settings.config.backupWal, settings.mnodeConfig.backup.walIntervalMs]).toEqual([1, 0]);
});

test('a retired setting is reported and saved for release 0.7.0, and otherwise ignored', () => {
  const fs = new MemoryFileSystem();
  const { settings } = start(fs);
  expect(settings.report.file).toContainEqual({ name: 'postgresResults', value: 'postgres' });
  settings.adopt({ ...sent, values: [...sent.values, { name: 'postgresResults', value: '0.3' }] });
  const saved = JSON.parse(Buffer.from(fs.readFile('/data/dnode/settings.json')).toString());
  expect(saved).toMatchObject({ postgresResults: '0.3' });

  const restarted = start(fs);
  expect(restarted.warnings).toEqual([]);
  expect(restarted.settings.config).toEqual({ ...cluster, unset: expect.any(Array) });
});

test.each(['{', '{"statusInterval": "x"}', '{"timezone": "Mars"}', '{"dataDir": "/"}'])(
  'the damaged file %s is replaced',
  (text) => {
    const fs = withFile('settings.json', text);
    const { settings, warnings } = start(fs);
    expect(settings.config).toEqual(own);
    expect(warnings).toEqual([expect.stringContaining('settings.json cannot be read')]);
    settings.adopt(sent);
    expect(start(fs).warnings).toEqual([]);
  },
);

test.each([
  ['', 'compatibleWith 3', { sqlDialect: 3, restfulDialect: '3' }],
  ['sqlDialect 2', 'compatibleWith 3', { sqlDialect: 2, restfulDialect: '3' }],
  ['compatibleWith 3', 'compatibleWith 2', { sqlDialect: 2, restfulDialect: 'auto' }],
  ['compatibleWith 3', 'sqlDialect 2', { sqlDialect: 2, restfulDialect: '3' }],
  ['', 'restfulRowLimit 5', { restfulRowLimit: 5, restfulDriverRowLimit: 5 }],
  ['restfulDriverRowLimit 0', 'restfulRowLimit 5', { restfulDriverRowLimit: 0 }],
])("over the file '%s', %s acts as one more line until it is reset", (lines, line, expected) => {
  const fs = new MemoryFileSystem();
  const { settings } = start(fs, lines);
  const before = settings.config;
  const [name = '', value = ''] = line.split(' ');
  settings.adopt({ version: 1, values: [{ name, value }] });
  expect(new SharedSettings(settings.shared.buffer).current()).toMatchObject(expected);
  expect(start(fs, lines).settings.config).toMatchObject(expected);
  settings.adopt({ version: 2, values: [] });
  expect(settings.config).toEqual({ ...before, driverDialect: 2 });
});
