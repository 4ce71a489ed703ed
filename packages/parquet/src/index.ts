export { cellsOf, isSameCell } from './cell.ts';
export type { Cell, Cells, ColumnDef } from './cell.ts';
export { distinctNames } from './names.ts';
export { ParquetReader } from './reader.ts';
export type { ByteRanges, Page, ParquetColumn, ReaderOptions, RowGroupInfo } from './reader.ts';
export type { WrittenColumn } from './schema.ts';
export { ParquetWriter, ROWS_PER_GROUP } from './writer.ts';
