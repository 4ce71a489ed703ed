/** What the backlog forgets is never sent. */
import { expect, test } from 'vitest';
import { Backlog, SAVED_ENTRIES_MAX, type BacklogEntry, type TableState } from './backlog.ts';

const SCHEMA = { name: 'm', uid: 1 };

/** An entry whose range and `since` are `time`. */
function entryOf(uid: number, state: TableState, time = 5): BacklogEntry {
  const table = { name: `t${uid}`, uid };
  return {
    table,
    schema: SCHEMA,
    state,
    range: { from: time, to: time },
    problem: '',
    since: time,
  };
}

const backlogOf = (...entries: BacklogEntry[]) => new Backlog(entries);

test.each<[TableState, TableState]>([
  ['suspect', 'flawed'],
  ['flawed', 'lost'],
  ['lost', 'due'],
  ['due', 'stopped'],
])('%s and %s merge into the latter, with the times of both', (milder, worse) => {
  const entries = [entryOf(2, milder, 3), entryOf(2, worse, 8)];
  for (const order of [entries, entries.toReversed()])
    expect(backlogOf(...order).entries).toMatchObject([
      { state: worse, range: { from: 3, to: 8 }, since: 3 },
    ]);
});

test('a retry ends only its own entries, unless it adds them again or fails', async () => {
  const backlog = backlogOf(entryOf(2, 'due'), entryOf(3, 'stopped'), entryOf(4, 'due'));
  const tried = backlog.entries.slice(0, 2);
  await expect(backlog.retry(tried, () => Promise.reject(new Error('cut')))).rejects.toThrow('cut');
  expect(backlog.entries).toHaveLength(3);
  await backlog.retry(tried, async () => backlog.add(entryOf(3, 'flawed', 9)));
  expect(backlog.entries).toMatchObject([
    { table: { uid: 4 } },
    { table: { uid: 3 }, state: 'flawed', since: 5 },
  ]);
});

test('accepting losses keeps all other work', () => {
  const lost = Array.from({ length: 60 }, (_, i) => entryOf(10 + i, 'lost'));
  const backlog = backlogOf(...lost, entryOf(2, 'due', 7), entryOf(3, 'flawed'));
  expect(backlog.stateOf({ name: '' })).toBe('lost');
  backlog.acceptLosses();
  expect(backlog.entries.map(({ state }) => state)).toEqual(['due', 'flawed']);
  expect(backlog.completeBefore).toBe(7);
});

test('a backlog that is too long to be saved becomes an entry for all its times', () => {
  const due = Array.from({ length: SAVED_ENTRIES_MAX }, (_, i) => entryOf(10 + i, 'due', i));
  expect(backlogOf(...due, entryOf(2, 'lost')).saved()).toMatchObject([
    { table: SCHEMA, state: 'due', range: { from: 0, to: SAVED_ENTRIES_MAX - 1 }, since: 0 },
    { table: { uid: 2 }, state: 'lost' },
  ]);
});
