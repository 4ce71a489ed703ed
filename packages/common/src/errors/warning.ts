/** The HTTP response header with the warning about a result, which older clients ignore. */
export const WARNING_HEADER = 'x-taos-warning';

/** Returns its value: the text with percent escapes for all but printable ASCII. */
export function warningHeaderOf(warning: string): string {
  return warning.replaceAll(/[^ -$&-~]+/gu, encodeURIComponent);
}
