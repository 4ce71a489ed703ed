import type { Cell, WrittenColumn } from '@tdnode/parquet';

/** Some rows of a result, as the Parquet writer takes them. */
export interface CellBatch {
  readonly rows: number;
  /** One array per column. Strings are UTF-8. */
  readonly cells: readonly (readonly Cell[])[];
}

/** A result with exact types. Its names may repeat. */
export interface TypedResult {
  readonly columns: readonly WrittenColumn[];
  readonly batches: Iterable<CellBatch> | AsyncIterable<CellBatch>;
}
