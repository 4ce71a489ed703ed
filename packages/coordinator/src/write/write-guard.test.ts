/** Which submits of a limited writer reach a vnode, and with which tag hashes. */
import {
  ErrorCode,
  SqlType,
  SubmitWriter,
  TaosError,
  readSubmit,
  trailerOf,
  withTagHashes,
} from '@tdnode/common';
import { NO_TAG_HASH } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { WriteGuard } from './write-guard.ts';

/** A table's hundreds are the uid of its supertable. */
const [A, B, FOREIGN, OPEN, UNKNOWN] = [101, 102, 103, 201, 301];
const REFUSED = { code: ErrorCode.TDB_INVALID_TABLE_ID };
const schemaUidOf = (uid: number): number => uid - (uid % 100);

/** One row for each table of each group. */
function submitOf(groups: number[][]): Uint8Array {
  const writer = new SubmitWriter();
  for (const uids of groups) {
    const runs = { uids, rowFrom: [...uids.keys(), uids.length] };
    writer.beginGroup(schemaUidOf(uids[0]!), 1, 1, runs, 0, uids.length);
    writer.times(
      { colId: 1, type: SqlType.TIMESTAMP },
      Float64Array.from(uids),
      Uint32Array.from(uids.keys()),
    );
  }
  return writer.view();
}

/** The user may write to `A` and `B` by a condition, and to all of the supertable of `OPEN`. */
async function open() {
  const state = {
    condition: { site: 1 } as object | undefined,
    hashes: new Map([
      [A, 11],
      [B, 12],
    ]),
    failure: undefined as Error | undefined,
    tests: 0,
    lookups: [] as unknown[],
    sent: [] as { uids: number[]; hashes: number[] }[],
  };
  const mnode = {
    user: async () => ({ name: 'u', grants: [], tableGrants: [{ db: 'd', write: true }] }),
    async lookUp(_db: string, _names: string[], user: unknown) {
      state.lookups.push(user);
      const limited = { schemaUid: schemaUidOf(A), permitted: structuredClone(state.condition) };
      return { tables: [undefined, limited, limited, { schemaUid: schemaUidOf(OPEN) }] };
    },
  };
  const vnodes = {
    async matchTables({ condition, tables }) {
      expect(condition).toEqual(state.condition);
      state.tests++;
      return Uint32Array.from(tables, ({ uid }) => state.hashes.get(uid) ?? NO_TAG_HASH);
    },
    async write(_vgId: number, _kind: string, payload: Uint8Array) {
      if (state.failure !== undefined) throw state.failure;
      const { payloadBytes, tagHashes } = trailerOf(payload)!;
      const uids = readSubmit(payload.subarray(0, payloadBytes)).flatMap((group) => [
        ...group.uids,
      ]);
      state.sent.push({ uids, hashes: [...tagHashes.subarray(0, uids.length)] });
    },
  };
  const guard = new WriteGuard({ mnode, vnodes }, 'u', 'insert');
  const lookUp = () => guard.mnode.tables('d', []);
  const send = (payload: Uint8Array) => guard.vnodes.write(2, 'submit', payload);
  await lookUp();
  return { state, lookUp, send, write: (...uids: number[]) => send(submitOf([uids])) };
}

test('lookups are made with the login and its right', async () => {
  const { state } = await open();
  expect(state.lookups).toEqual([{ logins: ['u'], rights: ['insert'] }]);
});

/** `own` are the hashes by which the writer has found its tables. */
test.each([
  { groups: [[A, B]], hashes: [11, 12] },
  { groups: [[OPEN], [B]], hashes: [NO_TAG_HASH, 12] },
  { groups: [[A, B]], own: [11, NO_TAG_HASH], hashes: [11, 12] },
  { groups: [[OPEN]], own: [21], hashes: [21] },
])('a permitted submit carries its tag hashes: %j', async ({ groups, own, hashes }) => {
  const { state, send } = await open();
  await send(own === undefined ? submitOf(groups) : withTagHashes(submitOf(groups), own));
  expect(state.sent).toEqual([{ uids: groups.flat(), hashes }]);
});

test.each([
  { why: 'a table outside the condition', groups: [[FOREIGN]] },
  { why: 'one beside a tested table', groups: [[A, FOREIGN]] },
  { why: 'one in a later group', groups: [[OPEN], [FOREIGN]] },
  { why: 'one that the writer has a hash of', groups: [[FOREIGN]], own: [13] },
  { why: 'a supertable that no lookup has found', groups: [[UNKNOWN]] },
  { why: 'other tags than the writer expects', groups: [[A, B]], own: [11, 99] },
])('a submit is refused for $why', async ({ groups, own }) => {
  const { state, send, write } = await open();
  await write(A);
  const payload = own === undefined ? submitOf(groups) : withTagHashes(submitOf(groups), own);
  await expect(send(payload)).rejects.toMatchObject(REFUSED);
  expect(state.sent).toHaveLength(1);
});

test.each([
  { first: { site: 1 }, second: { site: 1 }, tests: 1, hashes: [11, 12] },
  { first: { site: 1 }, second: { site: 2 }, tests: 2, hashes: [11, 12] },
  { first: undefined, second: { site: 1 }, tests: 1, hashes: [11, 12] },
  { first: { site: 1 }, second: undefined, tests: 1, hashes: [NO_TAG_HASH, NO_TAG_HASH] },
])('tables are tested once for each condition: %j', async ({ first, second, tests, hashes }) => {
  const { state, lookUp, write } = await open();
  for (const condition of [first, second]) {
    state.condition = condition;
    await lookUp();
    await write(A, B);
  }
  expect([state.tests, state.sent[1]!.hashes]).toEqual([tests, hashes]);
});

test.each([
  ['TDB_INVALID_TABLE_ID', 22],
  ['VND_NO_DISKSPACE', 12],
] as const)('only an outdated submit has its tables tested again: %s', async (code, hash) => {
  const { state, write } = await open();
  state.failure = new TaosError(ErrorCode[code]);
  await expect(write(A, B)).rejects.toBe(state.failure);
  state.failure = undefined;
  state.hashes.set(B, 22);
  await write(B);
  expect(state.sent).toEqual([{ uids: [B], hashes: [hash] }]);
});

test('the rows that were tested are sent, even if their buffer is reused meanwhile', async () => {
  const { state, send } = await open();
  const payload = submitOf([[A]]);
  const sending = send(payload);
  payload.set(submitOf([[FOREIGN]]));
  await sending;
  expect(state.sent).toEqual([{ uids: [A], hashes: [11] }]);
});
