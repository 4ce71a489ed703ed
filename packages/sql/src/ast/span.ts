/** A node's position in the statement: characters `[start, end)`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}
