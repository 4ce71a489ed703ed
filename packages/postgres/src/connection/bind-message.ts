/** The values of a Bind message. */
import { OPEN_TYPE, type Parameter } from '@tdnode/sql';
import { parameterBytes, type ParsedStatement } from '../session/portal.ts';
import { decodeInferred, decodeParameter } from '../types/parameters.ts';
import type { Format } from '../types/value-encoder.ts';
import { PostgresError, SqlState, protocolViolation } from '../wire/errors.ts';
import type { MessageBody } from '../wire/message-body.ts';
import { formatsOf } from './result-messages.ts';

/** The memory of the decoded parameters of one portal, which also bounds the time to decode them. */
const MAX_PARAMETER_BYTES = 32 * 1024 * 1024;

/** What follows the two names. */
export interface Binding {
  readonly values: readonly (Buffer | null)[];
  readonly formats: readonly Format[];
  readonly resultFormats: readonly Format[];
}

/** Reads the rest of the message. Throws PostgresError. */
export function readBinding(body: MessageBody, { declaredOids }: ParsedStatement): Binding {
  const given = readFormats(body);
  const count = body.uint16();
  if (count !== declaredOids.length)
    throw protocolViolation(
      `the Bind message supplies ${count} parameters, but the statement requires ${declaredOids.length}`,
    );
  const formats = formatsOf(given, count, 'parameters');
  const values = formats.map(() => body.value());
  const resultFormats = readFormats(body);
  body.end();
  return { values, formats, resultFormats };
}

/** Whether types must be inferred first. Text needs none: like a string literal, it gets one when it is bound. */
export function needsTypes({ formats }: Binding, statement: ParsedStatement): boolean {
  if (statement.inferredOids !== undefined) return false;
  return statement.declaredOids.some((oid, i) => oid === OPEN_TYPE && formats[i] === 'binary');
}

/** Returns the parameters, and the memory that they take. Throws PostgresError. */
export function decodeBinding(
  { values, formats }: Binding,
  { declaredOids, inferredOids = declaredOids }: ParsedStatement,
): { parameters: Parameter[]; bytes: number } {
  let bytes = 0;
  const parameters = values.map((value, i) => {
    const decode = declaredOids[i] === OPEN_TYPE ? decodeInferred : decodeParameter;
    try {
      const parameter = decode(inferredOids[i]!, formats[i]!, value);
      bytes += parameterBytes(parameter);
      if (bytes <= MAX_PARAMETER_BYTES) return parameter;
    } catch (cause) {
      if (!(cause instanceof PostgresError)) throw cause;
      throw new PostgresError(cause.sqlState, `parameter $${i + 1}: ${cause.message}`, { cause });
    }
    throw new PostgresError(
      SqlState.programLimitExceeded,
      `the parameters take more than ${MAX_PARAMETER_BYTES} bytes of memory`,
    );
  });
  return { parameters, bytes };
}

function readFormats(body: MessageBody): Format[] {
  return body.list(() => {
    const code = body.uint16();
    if (code > 1) throw protocolViolation(`unsupported format code ${code}`);
    return code === 0 ? 'text' : 'binary';
  });
}
