/** Tests log formats, rotation and levels, in a temporary folder. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { defaultConfig } from '../config/load.ts';
import type { Config } from '../config/parameters.ts';
import { timeZone } from '../time/zone.ts';
import { debugFlags } from './debug-flags.ts';
import type { FileLogger } from './file-logger.ts';
import { openFileLogger } from './file-logger.ts';
import { relayLogEntry, threadLogger } from './thread-logger.ts';

let folder = '';
let nowMs = 1_627_309_517_226;
let micros = 0;
const clock = { now: () => nowMs, monotonic: () => nowMs - 1_627_309_000_000 + micros / 1000 };

beforeEach(() => {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), 'log-'));
  micros = 0;
});
afterEach(() => fs.rmSync(folder, { recursive: true }));

function open(
  overrides: Partial<Config> = {},
  terminal: (line: string) => void = () => {},
): Promise<FileLogger> {
  const config = defaultConfig({
    logDir: path.join(folder, 'l'),
    minimalLogDirGB: 0.001,
    ...overrides,
  });
  return openFileLogger(config, { clock, zone: timeZone('Asia/Shanghai'), pid: 23_008, terminal });
}
const read = (name: string) => fs.readFileSync(path.join(folder, 'l', name), 'utf8');
const records = (name: string) =>
  read(name)
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Record<string, unknown>);
const names = () => fs.readdirSync(path.join(folder, 'l')).sort();

test('a long message is cut at every level', async () => {
  const log = await open({ logFormat: 'json', debugFlag: 135 });
  const text = `a${'x'.repeat(100_000)}z`;
  for (const level of ['error', 'warn', 'info'] as const) log[level]('DND', text);
  log.debug('DND', () => text);
  await log.close();
  const cut = `a${'x'.repeat(6142)}…${'x'.repeat(2047)}z`;
  expect(records('taosdlog.0').map(({ message }) => message)).toEqual([cut, cut, cut, cut]);
});

test("lines have TDengine's format", async () => {
  const log = await open();
  micros = 219;
  log.info('DND', 'start to initialize TDengine');
  log.warn('UTL', 'timezone not configured');
  log.error('WAL', 'cut\nline');
  log.info('VND', 'from an engine', 'engine-0');
  await log.close();
  expect(read('taosdlog.0').split('\n')).toEqual([
    '                new log file                      ',
    '='.repeat(50),
    '07/26 22:25:17.226219 00023008 DND start to initialize TDengine',
    '07/26 22:25:17.226219 00023008 UTL WARN timezone not configured',
    '07/26 22:25:17.226219 00023008 WAL ERROR cut line',
    '07/26 22:25:17.226219 00023008 VND from an engine',
    '',
  ]);
});

test('only white space with a line break is folded', async () => {
  const log = await open();
  // A pattern that backtracks would need hours for this line.
  const spaces = ' '.repeat(4000);
  log.info('DND', `a${spaces}b \r\n\t\n c${spaces}\nd`);
  await log.close();
  expect(read('taosdlog.0').endsWith(` DND a${spaces}b c d\n`)).toBe(true);
});

test('a JSON line has its fields, and any text stays in the message', async () => {
  const log = await open({ logFormat: 'json' });
  micros = 19;
  const texts = ['a"}\n{"level":"error"}\r\\', '%s %d %% %j', '\u001b[2J\u0085\u2028 温度', ''];
  for (const text of texts) log.warn('QRY', text, 'http-1');
  await log.close();
  expect(read('taosdlog.0')).not.toMatch(/[\r\u0085\u2028]/u);
  const time = '2021-07-26T14:25:17.226019Z';
  const fields = { level: 'warn', time, pid: 23_008, module: 'QRY', thread: 'http-1' };
  expect(records('taosdlog.0')).toEqual(texts.map((message) => ({ ...fields, message })));
});

test('JSON files hold nothing but objects, after a rotation and after a gap', async () => {
  const log = await open({ logFormat: 'json', asyncLog: 0, numOfLogLines: 3 });
  fs.rmSync(path.join(folder, 'l'), { recursive: true });
  log.info('DND', 'nowhere');
  fs.mkdirSync(path.join(folder, 'l'));
  nowMs += 60_000;
  log.rotate();
  for (const text of ['a', 'b', 'c', 'd']) log.info('DND', text);
  await log.close();
  const messages = (name: string) => records(name).map(({ message }) => message);
  expect(messages('taosdlog.1')).toEqual(['1 lines could not be written here', 'a', 'b', 'c']);
  expect(records('taosdlog.0')).toMatchObject([{ message: 'd', thread: 'main' }]);
});

test.each([
  [128, []],
  [129, ['error']],
  [131, ['error', 'warn', 'info']],
  [132, ['error', 'warn', 'info', 'debug']],
  [143, ['error', 'warn', 'info', 'debug']],
])('flag %i of one module logs %j', async (qDebugFlag, levels) => {
  const log = await open({ logFormat: 'json', qDebugFlag, uDebugFlag: 128 });
  for (const module of ['QRY', 'UTL'] as const) {
    for (const level of ['error', 'warn', 'info', 'debug'] as const)
      relayLogEntry(log, { level, module, text: '', thread: 'main' });
  }
  await log.close();
  expect(records('taosdlog.0').map(({ level }) => level)).toEqual(levels);
});

test('the terminal bit copies the lines of its module', async () => {
  const lines: string[] = [];
  const log = await open({ logFormat: 'json', qDebugFlag: 195 }, (line) => void lines.push(line));
  log.info('DND', 'file only');
  log.info('QRY', 'both');
  await log.close();
  expect(lines).toEqual([`${read('taosdlog.0').split('\n')[1]}\n`]);
});

test("a thread builds debug texts only while its module's flag is on", async () => {
  const log = await open({ logFormat: 'json' });
  const thread = threadLogger('engine-1', (entry) => relayLogEntry(log, entry));
  let built = 0;
  for (const tsdbDebugFlag of [131, 135, 131]) {
    log.setFlags(debugFlags(defaultConfig({ tsdbDebugFlag })));
    thread.debug('TDB', () => `text ${++built}`);
  }
  await log.close();
  expect(built).toBe(1);
  expect(records('taosdlog.0')).toMatchObject([{ message: 'text 1', thread: 'engine-1' }]);
});

test('lines logged after close do not reach a file that reuses the descriptor', async () => {
  const log = await open();
  await log.close();
  const other = path.join(folder, 'other');
  const fd = fs.openSync(other, 'w');
  log.error('VND', 'too late');
  log.rotate();
  log.flush();
  await log.close();
  fs.writeSync(fd, 'mine');
  fs.closeSync(fd);
  expect(fs.readFileSync(other, 'utf8')).toBe('mine');
});

test('flags control single modules, and debugFlag all of them', async () => {
  const say = async (overrides: Partial<Config>): Promise<string> => {
    const log = await open(overrides);
    log.debug('VND', () => 'vnode detail');
    log.debug('MND', () => 'mnode detail');
    log.info('MND', 'mnode news');
    await log.close();
    const text = read('taosdlog.0');
    fs.rmSync(path.join(folder, 'l'), { recursive: true });
    return text;
  };
  const standard = await say({});
  expect(standard).toContain('vnode detail');
  expect(standard).not.toContain('mnode detail');
  expect(await say({ debugFlag: 135 })).toContain('mnode detail');
  expect(await say({ debugFlag: 129 })).not.toContain('news');
});

test('flags can change at run time', async () => {
  const log = await open();
  log.setFlags(debugFlags(defaultConfig({ debugFlag: 129 })));
  log.info('MND', 'silent');
  log.setFlags(debugFlags(defaultConfig({ debugFlag: 135 })));
  log.debug('MND', () => 'loud');
  await log.close();
  expect(read('taosdlog.0')).toMatch(/loud\n$/u);
  expect(read('taosdlog.0')).not.toContain('silent');
});

test('the text of a disabled level is never built', async () => {
  const log = await open({ debugFlag: 131 });
  log.debug('QRY', () => {
    throw new Error('made');
  });
  await log.close();
});

test('without asyncLog a line is in the file at once', async () => {
  const log = await open({ asyncLog: 0 });
  log.info('DND', 'now');
  expect(read('taosdlog.0')).toContain('now');
  await log.close();
});

test('a full file rotates to the other one, which is truncated', async () => {
  const log = await open({ numOfLogLines: 10 });
  for (let i = 0; i < 25; i++) log.info('DND', `line ${i}`);
  await log.close();
  expect(names()).toEqual(['taosdlog.0', 'taosdlog.1']);
  expect(read('taosdlog.0')).toContain('line 24');
  expect(read('taosdlog.0')).not.toContain('line 9\n');
  expect(read('taosdlog.1')).toContain('line 19');
});

test.each([1, -1])('logKeepDays %i keeps full files for a day', async (logKeepDays) => {
  const log = await open({ numOfLogLines: 10, logKeepDays });
  const fill = (): void => {
    for (let i = 0; i < 10; i++) log.info('DND', `line ${i}`);
  };
  fill();
  nowMs += 2 * 86_400_000;
  fill();
  await log.close();
  const kept = names().filter((name) => /\.\d{5,}/u.test(name));
  expect(kept).toHaveLength(logKeepDays > 0 ? 1 : kept.length);
  const last = path.join(folder, 'l', kept.at(-1)!);
  const bytes = fs.readFileSync(last);
  expect((logKeepDays < 0 ? gunzipSync(bytes) : bytes).toString()).toContain('line 9');
});

test('a restart continues in the file written last', async () => {
  const first = await open();
  first.info('DND', 'first run');
  await first.close();
  const second = await open();
  second.info('DND', 'second run');
  await second.close();
  expect(names()).toEqual(['taosdlog.0']);
  expect(read('taosdlog.0')).toMatch(/first run[\s\S]*second run/u);
});

test('a manual rotation continues in the other file', async () => {
  const log = await open();
  log.info('DND', 'before');
  log.rotate();
  log.info('DND', 'after');
  await log.close();
  expect(read('taosdlog.0')).toMatch(/before\n$/u);
  expect(read('taosdlog.1')).toMatch(/after\n$/u);
});

test('a missing folder drops lines without throwing, and the gap is reported', async () => {
  const log = await open({ asyncLog: 0 });
  log.info('DND', 'before');
  fs.rmSync(path.join(folder, 'l'), { recursive: true });
  nowMs += 60_000; // triggers a new space check
  for (let i = 0; i < 3; i++) log.info('DND', 'nowhere');
  fs.mkdirSync(path.join(folder, 'l'));
  nowMs += 60_000;
  log.rotate();
  log.info('DND', 'again');
  await log.close();
  expect(read('taosdlog.1')).toMatch(/^3 lines could not be written here\n[\s\S]*again\n$/u);
});
