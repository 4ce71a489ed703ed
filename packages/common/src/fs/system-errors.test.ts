/** `packages/taosd/test/faulty-disk` checks the errors without a name on a real process. */
import { readFileSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { NoRoomError } from '../disks/reservation.ts';
import { ErrorCode } from '../errors/codes.ts';
import {
  isMissingFile,
  isOutOfSpace,
  isSystemError,
  isUnreadable,
  systemCodeOf,
  withErrorName,
} from './system-errors.ts';
import { TaosError } from '../errors/taos-error.ts';

const { EDQUOT, EBADMSG } = constants.errno;

function thrownBy(call: () => unknown): unknown {
  try {
    return call();
  } catch (error) {
    return error;
  }
}

/** The two forms in which Node.js reports a number that libuv cannot name. */
function unnamed(errno: number): Error[] {
  const long = `Unknown system error -${errno}`;
  const fields = { errno: -errno, syscall: 'write' };
  return [
    Object.assign(new Error('UNKNOWN: unknown error, write'), { code: 'UNKNOWN', ...fields }),
    Object.assign(new Error(`${long}: ${long}, write`), { code: long, ...fields }),
  ];
}

test('errors of real calls have their names', () => {
  expect(systemCodeOf(thrownBy(() => readFileSync(tmpdir())))).toBe('EISDIR');
  const missing = `${import.meta.filename}.missing`;
  expect(isMissingFile(thrownBy(() => readFileSync(missing)))).toBe(true);
  expect(isMissingFile(thrownBy(() => rmSync(missing)))).toBe(true);
});

test('an error that libuv cannot name is classified by its number', () => {
  for (const error of unnamed(EDQUOT)) {
    expect(isOutOfSpace(error)).toBe(true);
    expect(withErrorName(error)).toMatchObject({
      code: 'EDQUOT',
      message: 'EDQUOT: disk quota exceeded, write',
    });
  }
  for (const error of unnamed(EBADMSG)) expect(isUnreadable(error)).toBe(true);
  for (const error of unnamed(4094)) expect(systemCodeOf(error)).toBe('UNKNOWN');
});

test('a lack of room counts as a full disk', () => {
  expect(isOutOfSpace(new NoRoomError(2, 1))).toBe(true);
});

test("bugs and the server's errors are no system errors", () => {
  const badArgument = thrownBy(() => readFileSync(null as never));
  expect(badArgument).toMatchObject({ code: 'ERR_INVALID_ARG_TYPE' });
  const others = [badArgument, new TaosError(ErrorCode.VND_NO_DISKSPACE), new Error('EIO'), 'EIO'];
  expect(others.filter((error) => isSystemError(error))).toEqual([]);
});
