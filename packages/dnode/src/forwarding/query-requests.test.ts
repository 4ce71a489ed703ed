import { BUILD_LEVEL, type QueryRequest, type RowsFragment } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { decodeRequests, encodeRequests } from './query-requests.ts';

function rowsOf(uid: number, own: Partial<RowsFragment> = {}): RowsFragment {
  const text = { kind: 'text', bytes: Uint8Array.of(uid), negated: false } as const;
  return {
    kind: 'rows',
    tables: { kind: 'children', stableUid: uid },
    filter: uid % 2 === 0 ? undefined : { kind: 'test', operand: { source: 'tbname' }, test: text },
    scan: { columns: [], from: -Infinity, to: uid },
    outputs: [{ kind: 'time' }],
    order: 'none',
    descending: false,
    limit: undefined,
    tableLimit: undefined,
    memoryBudgetBytes: 9,
    ...own,
  };
}

/** Checks that requests arrive unchanged, and returns the shape that their fragment has then. */
function shapeAfterSending(fragment: RowsFragment): object | undefined {
  const sent = [
    { vgId: 2, fragment, atLeast: 7, owner: { user: 1, id: 2, since: 3 } },
    { vgId: 3, fragment, lastSplit: 4, readsExpired: true, tables: [{ uid: 1, name: 't' }] },
  ] as QueryRequest[];
  const received = decodeRequests(encodeRequests(sent, BUILD_LEVEL), BUILD_LEVEL);
  const { shape } = received[0]!.fragment as RowsFragment;
  expect(received).toEqual(sent.map((one) => ({ ...one, fragment: { ...fragment, shape } })));
  expect(received[1]!.fragment).toBe(received[0]!.fragment);
  return shape;
}

test('the fragments of one plan keep their own values, and share a template', () => {
  const shape = {};
  const first = shapeAfterSending(rowsOf(1, { shape }));
  expect(first).toBeDefined();
  expect(shapeAfterSending(rowsOf(2, { shape }))).toBe(first);
  expect(shapeAfterSending(rowsOf(3, { shape: {} }))).toBe(first);
  expect(shapeAfterSending(rowsOf(1, { shape: {}, limit: 1 }))).not.toBe(first);
  expect(shapeAfterSending(rowsOf(1, { shape: {}, tables: { kind: 'one', uid: 8 } }))).not.toBe(
    first,
  );
});

test('a fragment without a cached plan, or a long one, is not cached', () => {
  const outputs = Array.from({ length: 3000 }, () => ({ kind: 'time' }) as const);
  expect(shapeAfterSending(rowsOf(1))).toBeUndefined();
  expect(shapeAfterSending(rowsOf(1, { shape: {}, outputs }))).toBeUndefined();
});
