import { ErrorCode, TaosError } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { StatementQuarantine } from './statement-quarantine.ts';

const ended = new TaosError(ErrorCode.VND_MSG_NOT_PROCESSED);
const refusal = expect.objectContaining({ code: ErrorCode.VND_MSG_NOT_PROCESSED });

test('a statement that ran during an engine crash is refused for ten minutes, whatever its literals', () => {
  const clock = new ManualClock();
  const fatal = new StatementQuarantine(clock);
  fatal.recordFailure(
    "select count(*) from g.m where ts > 1600000000000 and a = 'x'",
    ended,
    5_000,
  );
  expect(() =>
    fatal.check("SELECT count(*)  from g.m where ts > 1600000060000 and a = 'y'"),
  ).toThrow(refusal);
  fatal.check('select count(*) from g.t1 where ts > 1600000000000');
  clock.advance(10 * 60_000);
  fatal.check("select count(*) from g.m where ts > 1600000000000 and a = 'x'");
});

test('a short statement is refused only after a second crash', () => {
  const fatal = new StatementQuarantine(new ManualClock());
  const text = 'select last_row(*) from g.m';
  fatal.recordFailure(text, ended, 20);
  fatal.check(text);
  fatal.recordFailure(text, ended, 20);
  expect(() => fatal.check(text)).toThrow(refusal);
});

test('other errors do not quarantine a statement', () => {
  const fatal = new StatementQuarantine(new ManualClock());
  fatal.recordFailure('select 1', new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER), 5_000);
  fatal.check('select 1');
});
