/** Subscribe files: their defaults, and the keys that are refused. */
import { expect, test } from 'vitest';
import { JsonReader } from './json-reader.ts';
import { subscribeConfig } from './subscribe-config.ts';

function read(section: object, top: object = {}): ReturnType<typeof subscribeConfig> {
  const specified = { sqls: [{ sql: 'select * from t' }], ...section };
  const file = { databases: 'd', specified_table_query: specified, ...top };
  return subscribeConfig(JsonReader.of(JSON.stringify(file), 'a.json'));
}

test('the defaults are those of TDengine 2.1', () => {
  expect(read({}).specified).toEqual({
    workers: 1,
    intervalMs: 10_000,
    restarts: true,
    keepsProgress: false,
    resubscribeAfter: Infinity,
    endAfter: Infinity,
    statements: [{ sql: 'select * from t', result: undefined }],
  });
});

test.for([
  [{ mode: 'async', endAfterConsume: 3 }, {}, 'endAfterConsume needs "mode": "sync"'],
  [{ mode: 'push' }, {}, 'mode is "push", it must be one of sync, async'],
  [{ resubAfterConsume: -2 }, {}, 'resubAfterConsume is -2, it must be an integer of at least -1'],
  [{ query_interval: 1 }, {}, 'specified_table_query.query_interval is not supported'],
  [{}, { query_mode: 'rest' }, 'a.json: query_mode is not supported'],
  [{}, { super_table_query: {} }, 'super_table_query.stblname is missing'],
  [{ sqls: [] }, {}, 'must have a statement in sqls'],
] as const)('%j %j is refused by name', ([section, top, message]) => {
  expect(() => read(section, top)).toThrow(message);
});
