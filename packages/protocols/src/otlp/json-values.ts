/** Reads parsed JSON of unknown shape: what is not of the expected kind counts as empty. */

/** The members of an object. */
export type Members = Readonly<Record<string, unknown>>;

/** An object's members; of anything else none. */
export function membersOf(value: unknown): Members {
  return typeof value === 'object' && value !== null ? (value as Members) : {};
}

/** An array's items; of anything else none. */
export function arrayOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

/** The objects in the array `name` of an object. */
export function listOf(of: unknown, name: string): readonly Members[] {
  return arrayOf(membersOf(of)[name]).map(membersOf);
}
