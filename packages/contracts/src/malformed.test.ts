/**
 * An authenticated peer may still have a bug. Any request body must be decoded or rejected as
 * malformed: no other error is thrown, and no length field causes an allocation out of proportion
 * to the body.
 */
import { decode, encode } from '@tdnode/codec';
import { ErrorCode, TaosError } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { allCalls } from './fingerprint.ts';
import { BUILD_LEVEL } from './levels.ts';
import { catalogCalls } from './services/catalog.ts';

const session = { user: 'root', db: 'r', timezone: 'UTC', dialect: 2 };
const place = { epoch: '', sequence: 0 };
const validBodies = [
  encode(catalogCalls.execute.request, { sql: 'show databases', session, place }),
  encode(catalogCalls.tables.request, { db: 'r', names: ['t1', 'm'] }),
  encode(catalogCalls.ensureChildTables.request, {
    db: 'r',
    stable: { name: 'm', uid: 5, tagIds: [1] },
    tables: [{ name: 'x1', tags: [1] }],
    session,
    place,
  }),
];

/** Random bytes, and valid bodies that are mutated, truncated or extended. */
const bodies = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc
    .record({
      body: fc.constantFrom(...validBodies),
      changes: fc.array(fc.tuple(fc.nat(200), fc.constantFrom(0, 1, 127, 128, 255)), {
        maxLength: 6,
      }),
      length: fc.nat(250),
      more: fc.uint8Array({ maxLength: 20 }),
    })
    .map(({ body, changes, length, more }) => {
      const bytes = Uint8Array.from([...body.subarray(0, length), ...more]);
      for (const [at, value] of changes) if (at < bytes.length) bytes[at] = value;
      return bytes;
    }),
);

test.each(allCalls.map((call) => [call.name, call] as const))('%s', async (_name, { request }) => {
  await fc.assert(
    fc.property(bodies, (body) => {
      try {
        decode(request, body, BUILD_LEVEL);
      } catch (error) {
        expect(error).toBeInstanceOf(TaosError);
        expect(error).toMatchObject({ code: ErrorCode.RPC_INVALID_VALUE });
      }
    }),
    { numRuns: 300 },
  );
});
