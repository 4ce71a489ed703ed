import { SqlType } from '@tdnode/common';
import { TableReader } from '@tdnode/coordinator';
import { expect, test } from 'vitest';
import { Copies } from './copies.ts';
import { define } from './define.ts';

test('a table is recorded as a copy although the connection breaks while it is created', async () => {
  const connection = new AbortController();
  const schema = {
    version: 1,
    tagVersion: 1,
    columns: [{ colId: 1, name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }],
    tags: [{ colId: 2, name: 'g', type: SqlType.INT, bytes: 4 }],
  };
  const meta = { kind: 'stable', name: 's', uid: 10, schemaUid: 10, schema };
  const recorded = [];
  const access = {
    ensureSchema: async () => ({ kind: 'fits', meta }),
    ensureChildTables: async () => {
      connection.abort();
      return [{ ...meta, kind: 'child', name: 't', uid: 11 }];
    },
    setTags: async () => {},
    copies: {
      matchCopies: async ({ tables }) => ({
        schema: { kind: 'unbound', name: 's' },
        meta,
        tables: tables.map(() => ({ kind: 'missing' })),
      }),
      putCopies: async ({ copies }) => void recorded.push(...copies),
    },
  };
  const mnode = { lookUp: async () => ({ tables: [] }) };
  const copies = new Copies(
    { forPipe: () => access },
    new TableReader('d', { mnode }, connection.signal),
    { id: 7, pipe: 'p', prefix: '', run: 1 },
  );
  const layout = { ...schema, name: 's', uid: 1, isSupertable: true };
  await define(copies, { mode: 'overwrite', layout, tables: [{ name: 't', uid: 2, tags: [5] }] });
  expect(recorded).toContainEqual(expect.objectContaining({ uid: 11, sourceId: 2 }));
});
