import type { Logger } from '@tdnode/common';
import { recordedText } from '@tdnode/coordinator';

/** Logs a user's statement, or only its kind if it may hold a password. */
export type RecordSql = (user: string, sql: Uint8Array) => void;

/** Bytes of a statement that go to the log. */
const MAX_RECORDED_BYTES = 4096;

/** The log of `httpEnableRecordSql`, for all routes of the REST port. Undefined if that is off. */
export function sqlRecorder(options: {
  readonly logger: Logger;
  readonly recordSql?: boolean;
}): RecordSql | undefined {
  const { logger, recordSql } = options;
  if (recordSql !== true) return undefined;
  return (user, sql) =>
    logger.info('HTP', `user:${user} sql:${recordedText(sql, MAX_RECORDED_BYTES)}`);
}
