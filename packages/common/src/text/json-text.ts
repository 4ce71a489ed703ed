/** JSON from clients. */

/** Messages and `String` walk values recursively. OTLP's deepest attribute has about 140 levels. */
const MAX_DEPTH = 256;

/** Like `JSON.parse`, but also throws SyntaxError for a value that is too deep to walk. */
export function parseShallowJson(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (isDeeperThan(MAX_DEPTH, value))
    throw new SyntaxError(`it is nested more than ${MAX_DEPTH} deep`);
  return value;
}

function isDeeperThan(depth: number, value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const members: unknown[] = Array.isArray(value) ? value : Object.values(value);
  return depth === 0 || members.some((member) => isDeeperThan(depth - 1, member));
}

/**
 * Rewrites the numbers of a JSON text, whose digits `JSON.parse` might round. A string is not
 * matched as a whole, which overflows the stack if it has millions of escapes.
 */
export function replaceJsonNumbers(json: string, replace: (number: string) => string): string {
  let isInString = false;
  return json.replaceAll(/\\.|"|-?\d[\d.eE+-]*/gu, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' || token.startsWith('\\') ? token : replace(token);
  });
}
