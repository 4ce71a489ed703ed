import type { Span } from '../ast/span.ts';

/** Replaces the text of each node for which `textOf` gives one. The rest stays as it is written. */
export function replaceSpans<Node extends Span>(
  sql: string,
  nodes: readonly Node[],
  textOf: (node: Node) => string | undefined,
): string {
  let [result, at] = ['', 0];
  for (const node of nodes.toSorted((a, b) => a.start - b.start)) {
    const text = textOf(node);
    if (text === undefined || node.start < at) continue;
    // A quoted name needs no space around it, but its replacement may.
    const before = /\w/.test(sql.charAt(node.start - 1)) ? ' ' : '';
    const after = /\w/.test(sql.charAt(node.end)) ? ' ' : '';
    result += sql.slice(at, node.start) + before + text + after;
    at = node.end;
  }
  return result + sql.slice(at);
}
