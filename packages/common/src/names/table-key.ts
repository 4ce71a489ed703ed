/**
 * Returns a table's key for a map. Names may contain dots, quotes and spaces, but the parser
 * rejects control characters, so the NUL separator makes keys unique.
 */
export function tableKey(db: string, name: string): string {
  return `${db}\0${name}`;
}
