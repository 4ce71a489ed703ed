/** The result of an insert. */
export interface Inserted {
  readonly kind: 'affected';
  readonly rows: number;
  /** Rows that `rows` leaves out because their timestamps were taken; omitted if there are none. */
  readonly discarded?: number;
  readonly warning?: string;
}

/** Returns the result for `accepted` rows, of which some were discarded. */
export function inserted(accepted: number, discarded: number): Inserted {
  if (discarded === 0) return { kind: 'affected', rows: accepted };
  return { kind: 'affected', rows: accepted - discarded, discarded };
}
