import {
  ErrorCode,
  POSTGRES_0_3_DIALECT,
  POSTGRES_DIALECT,
  TaosError,
  invalidOperation,
  type SqlDialect,
} from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { parseStored } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { rethrowWithUpgradeHint, storedDialect } from './stored-dialect.ts';

function dialectOf(item: string, dialect: SqlDialect, level: number): SqlDialect {
  const sql = `create view w as select * from (select ${item} from t)`;
  return storedDialect(parseStored({ sql, dialect, sessionDb: 'd' }), dialect, level);
}

function errorWith(detail: RegExp | undefined): Error {
  return expect.objectContaining({
    detail: detail && (expect.stringMatching(detail) as string),
  }) as Error;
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
  expect(() => dialectOf(item, dialect, Level.views)).toThrow(errorWith(/finish the upgrade/));
  expect(dialectOf(item, dialect, Level.postgresDialect)).toBe(dialect);
});

test('only an error that dialect 3 may have caused mentions the upgrade', () => {
  const invalid = invalidOperation('invalid parameters', 'numeric is not supported');
  expect(() => rethrowWithUpgradeHint(invalid)).toThrow(
    errorWith(/^numeric is not supported; .*finish the upgrade/),
  );
  const denied = new TaosError(ErrorCode.MND_NO_RIGHTS);
  expect(() => rethrowWithUpgradeHint(denied)).toThrow(errorWith(undefined));
});
