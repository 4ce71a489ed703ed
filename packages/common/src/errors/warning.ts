/** The HTTP response header with the warning about a result. */
export const WARNING_HEADER = 'x-taos-warning';

/** Returns its value: the text with percent escapes for all but printable ASCII. */
export function warningHeaderOf(warning: string): string {
  return warning.replaceAll(/[^ -$&-~]+/gu, encodeURIComponent);
}

/** The one warning that a result carries for all those of its statement. Undefined if there are none. */
export function joinWarnings(warnings: Iterable<string | undefined>): string | undefined {
  const distinct = new Set(warnings);
  distinct.delete(undefined);
  return distinct.size === 0 ? undefined : [...distinct].join('. Also, ');
}

/** Adds warnings to a result, after the one that it may have. */
export function withWarnings<Result extends object>(
  result: Result & { readonly warning?: string },
  warnings: Iterable<string | undefined>,
): Result & { readonly warning?: string } {
  const warning = joinWarnings([result.warning, ...warnings]);
  return warning === undefined ? result : { ...result, warning };
}

/** The HTTP response header with the id under which a `delete` or `update` can be undone. */
export const CHANGE_HEADER = 'x-taos-change';

/** The HTTP response header with the dialect of the user's requests that choose none. */
export const DIALECT_HEADER = 'x-taos-dialect';

/** The HTTP request header by which `connect()` asks for the default dialect of drivers. Its value is 1. */
export const DRIVER_HEADER = 'x-taos-driver';
