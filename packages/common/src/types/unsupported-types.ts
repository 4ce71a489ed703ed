/** Types of TDengine 3 that are refused, with their numbers on the wire and what to use instead. */
const UNSUPPORTED: readonly { name: string; numbers: readonly number[]; instead: string }[] = [
  { name: 'decimal', numbers: [17, 21], instead: 'double' },
  { name: 'numeric', numbers: [], instead: 'double' },
  { name: 'geometry', numbers: [20], instead: 'binary(n) for WKT or varbinary(n) for WKB' },
  { name: 'blob', numbers: [18], instead: 'varbinary(n)' },
  { name: 'mediumblob', numbers: [19], instead: 'varbinary(n)' },
];

/**
 * Returns the error message for an unsupported type, given by lower-case name or by number. Returns
 * undefined for any type that is not in `UNSUPPORTED`.
 */
export function unsupportedType(type: string | number): string | undefined {
  const found = UNSUPPORTED.find(({ name, numbers }) =>
    typeof type === 'string' ? name === type : numbers.includes(type),
  );
  return found && `the type ${found.name} is not supported, use ${found.instead}`;
}
