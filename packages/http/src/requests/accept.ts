/** The headers `Accept` and `Accept-Encoding` (RFC 9110, 12.5). */

/** Whether `Accept` names a type, and does not refuse it with `q=0`. Wildcards do not count. */
export function acceptsType(header: string | undefined, type: string): boolean {
  return (weightOf(header, type) ?? 0) > 0;
}

/** Whether `Accept-Encoding` allows gzip. */
export function acceptsGzip(header: string | string[] | undefined): boolean {
  const text = header?.toString();
  return (weightOf(text, 'gzip') ?? weightOf(text, '*') ?? 0) > 0;
}

/** The `q` of the first item with this name; undefined if there is none. */
function weightOf(header: string | undefined, name: string): number | undefined {
  const text = header?.toLowerCase() ?? '';
  if (!text.includes(name)) return undefined;
  const item = text.split(',').find((one) => one.split(';', 1)[0]!.trim() === name);
  if (item === undefined) return undefined;
  return Number(/;\s*q=(\d(?:\.\d*)?)/u.exec(item)?.[1] ?? 1);
}
