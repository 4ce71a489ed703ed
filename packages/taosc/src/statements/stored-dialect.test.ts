import { POSTGRES_0_3_DIALECT, POSTGRES_DIALECT, type SqlDialect } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { parseStored } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { storedDialect } from './stored-dialect.ts';

function dialectOf(item: string, dialect: SqlDialect, level: number): SqlDialect {
  const sql = `create view w as select * from (select ${item} from t)`;
  return storedDialect(parseStored({ sql, dialect, sessionDb: 'd' }), dialect, level);
}

test.each(['n / 2', 'ts::date + 1d', "'2024-01-01'::timestamptz"])(
  'during an upgrade, %s is stored in dialect 3',
  (item) => expect(dialectOf(item, POSTGRES_0_3_DIALECT, Level.views)).toBe(3),
);

test.each([
  ['n / 2', POSTGRES_DIALECT],
  ['current_date - 7', POSTGRES_0_3_DIALECT],
  ["'on'::bool", POSTGRES_0_3_DIALECT],
] as const)('%s in dialect %i waits for the end of an upgrade', (item, dialect) => {
  expect(() => dialectOf(item, dialect, Level.views)).toThrow('not supported');
  expect(dialectOf(item, dialect, Level.postgresDialect)).toBe(dialect);
});
