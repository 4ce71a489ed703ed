/** Types of the records in a vnode's log: docs/format/wal.md. */
export const RecordType = { submit: 1, change: 2, retention: 3, digest: 4 } as const;

/** What a record of another type is answered with: only a newer release can have written it. */
export function unknownRecord(version: number, type: number): Error {
  return new Error(`WAL record ${version} has type ${type}, which this release does not support`);
}
