/** Errors and error texts that TDengine 2.1 uses for many different causes. */
import { ErrorCode, TaosError } from '@tdnode/common';

/**
 * Error 512, `invalid SQL: Invalid operation`. TDengine's message gives no cause; `detail` does.
 */
export function bareInvalid(detail: string): TaosError {
  return new TaosError(ErrorCode.TSC_INVALID_OPERATION, 'invalid SQL: Invalid operation', {
    detail,
  });
}

/** The reason given for any invalid arithmetic operand. */
export const ARITHMETIC_REASON =
  'invalid column name, illegal column type, or columns in arithmetic expression from two tables';

/** The reason given for functions that cannot be combined in one select. */
export const MIXED_UP = 'functions or others can not be mixed up';
