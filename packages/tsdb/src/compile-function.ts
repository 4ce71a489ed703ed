/**
 * Compiles a function from parameter names and body lines. These must contain only numbers and
 * fixed names, never user input.
 */
export function compileFunction(names: readonly string[], lines: readonly string[]): unknown {
  // oxlint-disable-next-line typescript/no-implied-eval
  return new Function(...names, lines.join('\n'));
}
