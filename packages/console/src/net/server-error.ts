/** Error responses of the server. */
import { ErrorCode, TextEncodingError } from '@tdnode/common';

/** An error response: TDengine's code and message, and TDnode's detail. */
export class ServerError extends Error {
  override readonly name = 'ServerError';
  readonly code: number;
  readonly detail: string;
  /** Zero-based offset in the statement, if known. */
  readonly position: number | undefined;

  constructor(code: number, text: string, detail: string) {
    super(text);
    const suffix = / \(at (\d+)\)$/u.exec(detail);
    this.code = code;
    this.detail = suffix === null ? detail : detail.slice(0, suffix.index);
    this.position = suffix === null ? undefined : Number(suffix[1]);
  }
}

/** Error codes of authentication failures. */
const AUTH_ERROR_CODES: ReadonlySet<number> = new Set([3, 0x0350, 4357]);

/** Whether the user has to log in again. */
export function isAuthError(error: unknown): boolean {
  return error instanceof ServerError && AUTH_ERROR_CODES.has(error.code);
}

const MISSING_TABLE_CODES: ReadonlySet<number> = new Set([
  ErrorCode.MND_DB_NOT_SELECTED,
  ErrorCode.MND_INVALID_TABLE_NAME,
]);

/**
 * Awaits a read of a table that the server creates itself. Returns no rows if the table or its
 * database does not exist yet.
 */
export async function emptyUntilCreated<T>(reading: Promise<T[]>): Promise<T[]> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof ServerError && MISSING_TABLE_CODES.has(error.code)) return [];
    throw error;
  }
}

/** Parses a response whose status is not 200. */
export async function serverErrorOf(response: Response): Promise<ServerError> {
  const text = await response.text();
  const detail = (response.headers.get('X-Taos-Detail') ?? '').replaceAll(
    /\\u([\da-f]{4})/gu,
    (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)),
  );
  try {
    const { code, desc } = JSON.parse(text) as { code: number; desc: string };
    return new ServerError(code, desc, detail);
  } catch {
    return new ServerError(response.status, text.slice(0, 200) || response.statusText, detail);
  }
}

/** Returns a displayable message for any thrown value. */
export function errorMessageOf(error: unknown): string {
  if (error instanceof ServerError)
    return error.detail === '' ? error.message : `${error.message}: ${error.detail}`;
  if (error instanceof TextEncodingError)
    return `${error.message}; save the file as UTF-8, or set the option encoding, such as gbk or windows-1252`;
  return error instanceof Error ? error.message : String(error);
}
