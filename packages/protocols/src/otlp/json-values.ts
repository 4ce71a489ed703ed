/** Accessors for parsed JSON of unknown shape. A value of the wrong type is treated as empty. */

/** The members of an object. */
export type Members = Readonly<Record<string, unknown>>;

/** Returns an object's members, or none for any other value. */
export function membersOf(value: unknown): Members {
  return typeof value === 'object' && value !== null ? (value as Members) : {};
}

/** Returns an array's items, or none for any other value. */
export function arrayOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

/** The objects in the array `name` of an object. */
export function listOf(of: unknown, name: string): readonly Members[] {
  return arrayOf(membersOf(of)[name]).map(membersOf);
}
