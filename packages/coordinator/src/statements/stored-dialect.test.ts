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
import { rethrowWithUpgradeHint, textForOlderDnodes } from './stored-dialect.ts';

function textOf(item: string, dialect: SqlDialect, level: number): string | undefined {
  const sql = `create view w as select * from (select ${item} from t)`;
  const session = { dialect, timezone: 'Europe/Berlin' };
  return textForOlderDnodes(parseStored({ sql, dialect, sessionDb: 'd' }), session, level);
}

function errorWith(detail: RegExp | undefined): Error {
  return expect.objectContaining({
    detail: detail && (expect.stringMatching(detail) as string),
  }) as Error;
}

test.each([
  ['n / 2', 'n / 2'],
  ['current_date - 7', 'date(current_date - 7 * 1d + 12h)'],
  ['round(v::numeric, 1)', 'round(v + 0, 1)'],
  ["ts - cast('1 month 2 days' as interval)", 'ts - 1n - 2d'],
  ["'on'::bool", 'true'],
  ["'2024-01-01T00:00'::timestamptz", "'2023-12-31 23:00:00.000000000+00'"],
])('during an upgrade, %s is stored as %s', (item, stored) => {
  expect(textOf(item, POSTGRES_0_3_DIALECT, Level.views)).toContain(stored);
  expect(textOf(item, POSTGRES_0_3_DIALECT, Level.postgresDialect)).toBeUndefined();
});

test("PostgreSQL's results wait for the end of an upgrade", () => {
  expect(() => textOf('n / 2', POSTGRES_DIALECT, Level.views)).toThrow(
    errorWith(/finish the upgrade/),
  );
});

test('only an error that dialect 3 may have caused mentions the upgrade', () => {
  const invalid = invalidOperation('invalid parameters', 'numeric is not supported');
  expect(() => rethrowWithUpgradeHint(invalid)).toThrow(
    errorWith(/^numeric is not supported; .*finish the upgrade/),
  );
  const denied = new TaosError(ErrorCode.MND_NO_RIGHTS);
  expect(() => rethrowWithUpgradeHint(denied)).toThrow(errorWith(undefined));
});

test('dialect 3.3 waits for the end of an upgrade too', () => {
  expect(() => textOf('n * 2', 33, Level.postgresDialect)).toThrow(errorWith(/feature level 38/));
  expect(textOf('n * 2', 33, Level.recordedDialect)).toBeUndefined();
});
