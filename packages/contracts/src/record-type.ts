/**
 * Types of the records in a vnode's WAL (docs/internals/formats/wal.md): rows, changes of tables,
 * decisions to expire data, and the points at which `check database` compares replicas.
 */
export const RecordType = { submit: 1, change: 2, retention: 3, digest: 4 } as const;

/** The error for a record of an unknown type, which only a newer release can have written. */
export function unknownRecord(version: number, type: number): Error {
  return new Error(`WAL record ${version} has type ${type}, which this release does not support`);
}
