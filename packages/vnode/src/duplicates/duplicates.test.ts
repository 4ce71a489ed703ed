/** What a row does to a stored one, as in "Duplicate timestamps" of docs/write/insert.md. */
import { expect, test } from 'vitest';
import { A, B, PUMP, SoleVnode } from '../../test/sole-vnode.ts';

const UPDATES = [0, 1, 2];
const OLD = { v: 1, note: 'old' };
/** Each meets a row with the values `OLD`. */
const SENT = [{ v: 2, note: 'new' }, { v: 2, note: null }, { v: 2 }, { v: 1 }];

/** The `v` and `note` that each of `SENT` leaves. */
const OUTCOMES = {
  0: ['1 old', '1 old', '1 old', '1 old'],
  1: ['2 new', '2 null', '2 null', '1 null'],
  2: ['2 new', '2 old', '2 old', '1 old'],
  ignore: ['1 old', '1 old', '1 old', '1 old'],
  overwrite: ['2 new', '2 null', '2 old', '1 old'],
};

/** Stores `OLD` and then each of `SENT`, at one time with a flush in between and at another without. */
function expectOutcome(host: SoleVnode, mark: object | undefined, outcome: string[]): void {
  const store = (first: number) => host.insert(...SENT.map((_, i) => ({ at: first + i, ...OLD })));
  store(0);
  host.vnode.flush();
  store(SENT.length);
  [...SENT, ...SENT].forEach((row, at) => host.run(host.submitOf(mark, [{ at, ...row }])));
  host.inEveryState(() =>
    expect(host.rows().map(([, v, note]) => `${v} ${note}`)).toEqual([...outcome, ...outcome]),
  );
}

test.each(UPDATES.flatMap((update) => UPDATES.map((altered) => [update, altered])))(
  'a database that was created with update %i and now has update %i',
  (update, alteredUpdate) => {
    expectOutcome(new SoleVnode({ update, alteredUpdate }), undefined, OUTCOMES[alteredUpdate]);
  },
);

test.each(UPDATES.flatMap((update) => ['ignore', 'overwrite'].map((rule) => [rule, update])))(
  'the rule %s overrides update %i',
  (rule, update) => expectOutcome(new SoleVnode({ update }), { rule }, OUTCOMES[rule]),
);

test.each(UPDATES)(
  "a pipe's rows follow update %i, with which the database was created",
  (update) => {
    const host = new SoleVnode({ update, alteredUpdate: (update + 1) % 3 });
    expectOutcome(host, { copiedFrom: 9 }, OUTCOMES[update]);
  },
);

test.each([
  ['ignore', 0, [2, 1, 1, 2, 2, 1], 3],
  ['ignore', 1, [2, 1, 1, 2, 2, 1], 3],
  ['overwrite', 0, [2, 2, 2, 2, 2, 2], undefined],
])(
  '%s with update %i stores the new rows between the duplicates in their own tables',
  (rule, update, values, discarded) => {
    const host = new SoleVnode({ update });
    const row = (uid: number, at: number, v: number) => ({ uid, at, v });
    host.insert(row(A, 1, 1), row(B, 0, 1), row(PUMP, 1, 1));
    const both = (uid: number) => [row(uid, 0, 2), row(uid, 1, 2)];
    const write = host.submitOf({ rule }, [...both(A), ...both(B)], both(PUMP));
    host.run(write);
    expect(write.discarded).toBe(discarded);
    host.inEveryState(() =>
      expect([A, B, PUMP].flatMap((uid) => host.rows(uid).map(([, v]) => v))).toEqual(values),
    );
  },
);

test.each([
  ['ignore', 1, 1],
  ['overwrite', 0, 2],
])('%s with update %i meets the rows of earlier writes in its batch', (rule, update, v) => {
  const host = new SoleVnode({ update });
  host.run(
    host.submitOf(undefined, [{ at: 0, ...OLD }]),
    host.submitOf(undefined, [{ uid: B, at: 0, ...OLD }]),
    host.submitOf({ rule }, [{ at: 0, v: 2 }]),
  );
  expect(host.rows()).toEqual([[0, v, 'old']]);
});

test.each(['ignore', 'overwrite'])('for %s, a deleted row is no duplicate', (rule) => {
  const host = new SoleVnode({ update: 2 });
  host.insert({ at: 0, ...OLD });
  host.vnode.flush();
  host.change({ kind: 'deleteRows', uid: A, isStable: false, from: host.start, to: host.start });
  host.run(host.submitOf({ rule }, [{ at: 0, v: 2 }]));
  expect(host.rows()).toEqual([[0, 2, null]]);
});

test('a plain insert counts its discarded rows only in the metric', () => {
  const host = new SoleVnode();
  host.insert({ at: 1, ...OLD });
  const rows = [0, 1, 2].map((at) => ({ at, v: 2 }));
  const write = host.submitOf(undefined, rows);
  host.run(write);
  expect(write.discarded).toBeUndefined();
  expect(host.vnode.stats().duplicates).toEqual({ discarded: 1, unchecked: 0 });
});

test('a write whose outcome depends on an unreadable row fails, and changes nothing', () => {
  const host = new SoleVnode({ update: 1 });
  host.insert({ at: 0, ...OLD });
  const failure = new Error('the file cannot be read');
  host.vnode.store.rowsAt = () => {
    throw failure;
  };
  expect(() => host.run(host.submitOf({ rule: 'ignore' }, [{ at: 0, v: 2 }]))).toThrow(failure);
  expect(host.rows()).toEqual([[0, 1, 'old']]);
});
