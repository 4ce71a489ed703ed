/** What the log of rejected messages keeps, and what a replay or a discard removes from it. */
import type { TransferDefinition } from '@tdnode/contracts';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock, until } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { partsOf, readParts, sizeOf } from '../src/rejected/kept-message.ts';
import { LogTables } from '../src/rejected/log-tables.ts';
import { RejectedLog } from '../src/rejected/rejected-log.ts';

const clock = new ManualClock();
const { server } = await openWithTables(clock);
afterAll(() => server.close());

function rejection(text: string, bytes = text.length) {
  const payload = Buffer.from(text);
  const message = {
    id: 0,
    qos: 1,
    topic: 'p/a',
    payload,
    bytes,
    isRetained: false,
    receivedMs: clock.now(),
  };
  return { message, reason: 'bad', marks: '' };
}

function tablesOf(name: string, created = 0): LogTables {
  return new LogTables(server.coordinator, { name, created, db: 'd' } as TransferDefinition, 'c');
}

/** The log as a new run of the source reads it. */
async function open(name: string, roomBytes = 1e7, created = 0): Promise<RejectedLog> {
  const log = new RejectedLog(tablesOf(name, created), clock, roomBytes);
  await log.refresh();
  return log;
}

function add(log: RejectedLog, ...texts: string[]): Promise<void> {
  return log.add(texts.map((text) => rejection(text)))();
}

async function kept(name: string, created = 0): Promise<string[]> {
  const page = await (await open(name, 0, created)).nextPage();
  return page?.messages.map(({ message }) => String(message.payload)) ?? [];
}

async function listed(name: string): Promise<unknown[]> {
  return (
    await server.sql(`select payload from mqtt_log.rejected where source = '${name}'`)
  ).flat();
}

test('the room is filled to its last byte, and later messages count as lost', async () => {
  await add(await open('room', 2 * sizeOf(rejection('a').message)), 'a', 'b', 'c');
  expect(await kept('room')).toEqual(['a', 'b']);
  expect((await open('room')).tally).toMatchObject({ unresolved: 3, kept: 2 });
});

test('the log syncs each write, also if it was created without', async () => {
  const options = async () =>
    (await server.coordinator.catalog('root').requireDatabase('mqtt_log')).options;
  await tablesOf('synced').prepare();
  expect(await options()).toMatchObject({ walLevel: 2, fsync: 0 });
  await server.sql('alter database mqtt_log wal 1 fsync 3000');
  await tablesOf('synced').prepare();
  await until(async () => expect(await options()).toMatchObject({ walLevel: 2, fsync: 0 }));
});

test('the start of a larger message is not kept as if it were whole', async () => {
  const log = await open('cut');
  await log.add([rejection('start', 6)])();
  expect(log.tally).toMatchObject({ unresolved: 1, kept: 0 });
});

test('a step that is repeated stores its messages once', async () => {
  const step = (await open('twice')).add([rejection('a')]);
  await step();
  await step();
  expect(await kept('twice')).toEqual(['a']);
  expect((await open('twice')).tally).toMatchObject({ unresolved: 1 });
});

test('messages of one instant replace none, also after a restart', async () => {
  const long = 'x'.repeat(10_000);
  await add(await open('instant'), long, 'b');
  await add(await open('instant'), 'c');
  expect(await kept('instant')).toEqual([long, 'b', 'c']);
});

test('a discard leaves later messages, other sources and a former source of that name', async () => {
  await add(await open('other'), 'other');
  await add(await open('discard', 1e7, 1), 'former');
  await add(await open('discard'), 'a', 'b');
  const log = await open('discard');
  await add(log, 'later');
  await log.finish({ id: 4, action: 'discard' })();
  expect(await kept('discard')).toEqual(['later']);
  expect(await listed('discard')).toEqual(expect.arrayContaining(['former', 'later']));
  expect(await listed('discard')).toHaveLength(2);
  expect([await kept('other'), await kept('discard', 1)]).toEqual([['other'], ['former']]);
  expect((await open('discard')).tally).toMatchObject({ unresolved: 1, orderId: 4 });
});

test('a replay removes only its page, and keeps what fails again even without room', async () => {
  await add(await open('replay'), 'stored', 'again');
  const log = await open('replay', 0);
  await log.add([rejection('again')], await log.nextPage())();
  expect(await log.nextPage()).toBeUndefined();
  await log.finish({ id: 1, action: 'replay' })();
  expect([await kept('replay'), await listed('replay')]).toEqual([['again'], ['again']]);
  expect(log.tally).toMatchObject({ unresolved: 1, kept: 1 });
});

test('a page ends between messages, and the next message stays', async () => {
  await add(await open('pages'), 'x'.repeat(530_000), 'next');
  const log = await open('pages');
  const page = (await log.nextPage())!;
  expect(page.messages.map(({ message }) => message.bytes)).toEqual([530_000]);
  await log.add([], page)();
  expect(await kept('pages')).toEqual(['next']);
});

test('a replay that cannot write its rejections deletes nothing', async () => {
  await add(await open('failing'), 'a');
  const tables = tablesOf('failing');
  tables.write = () => Promise.reject(new Error('the disk is full'));
  const log = new RejectedLog(tables, clock, 1e7);
  await log.refresh();
  await expect(log.add([rejection('a')], await log.nextPage())()).rejects.toThrow('full');
  expect(await kept('failing')).toEqual(['a']);
});

test('cutting the list spares the kept messages and the count of the lost', async () => {
  const log = await open('list', sizeOf(rejection('first').message));
  await add(log, 'first', ...Array.from({ length: 1000 }, () => 'lost'));
  await add(log, 'lost', 'lost');
  await add(await open('list', 0), 'last');
  const payloads = await listed('list');
  expect([payloads[0], payloads.at(-1), payloads.length]).toEqual(['first', 'last', 1002]);
  expect((await open('list')).tally).toMatchObject({ unresolved: 1004, kept: 1 });
});

test('a message that lacks a part is not replayed', () => {
  const { message } = rejection('x'.repeat(10_000));
  const parts = partsOf({ message, marks: '+-' });
  expect(readParts(parts.join(''))).toEqual({ message, marks: '+-' });
  for (const i of parts.keys()) expect(readParts(parts.toSpliced(i, 1).join(''))).toBeUndefined();
});

test("the log's own deletes are no changes that `undo last` could take", async () => {
  await add(await open('unlisted'), 'a', 'b');
  const log = await open('unlisted');
  await log.add([], await log.nextPage())();
  expect(await kept('unlisted')).toEqual([]);
  expect(await server.sql('show dropped')).toEqual([]);
});
