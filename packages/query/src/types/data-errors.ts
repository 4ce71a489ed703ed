/** The errors for invalid values. PostgreSQL's protocol derives the SQLSTATE from their reasons. */
import { invalidOperation, type TaosError } from '@tdnode/common';

export function divisionByZero(): TaosError {
  return invalidOperation('division by zero', 'division by zero');
}

export function outOfRange(value: string | number | bigint, type: string): TaosError {
  return invalidOperation('value out of range', `${value} is out of range for type ${type}`);
}

export function invalidInput(text: string, type: string): TaosError {
  return invalidOperation('invalid input syntax', `'${text}' is not a valid ${type}`);
}

export function invalidTime(text: string, type: string, example: string): TaosError {
  return invalidOperation(
    'invalid timestamp',
    `'${text}' is not a valid ${type}, such as '${example}'`,
  );
}
