/** Recognizes binary formats by their first bytes. */
import { ImportError } from '../import-error.ts';

/** The binary formats that are read. An xlsx workbook is a ZIP archive. */
export type BinaryFormat = 'gzip' | 'ZIP' | 'Parquet';

/** Enough for every signature. */
export const SIGNATURE_BYTES = 512;

const KNOWN: readonly (readonly [signature: string, format: BinaryFormat])[] = [
  ['\x1f\x8b', 'gzip'],
  ['PK\x03\x04', 'ZIP'],
  // The fifth byte begins a page or the footer. Without it, a column named PAR1 would match.
  ['PAR1\x15', 'Parquet'],
];
const REFUSED: readonly (readonly [at: number, signature: string, description: string])[] = [
  [
    0,
    '\xd0\xcf\x11\xe0',
    'an old Excel workbook (.xls), or one with a password; save it as .xlsx without a password',
  ],
  [0, '\x28\xb5\x2f\xfd', 'compressed with Zstandard; unpack it first'],
  [0, '\xfd7zXZ', 'compressed with xz; unpack it first'],
  [4, '1AY&SY', 'compressed with bzip2; unpack it first'],
  [0, '7z\xbc\xaf', 'a 7z archive; unpack it first'],
  [0, 'Rar!\x1a', 'a RAR archive; unpack it first'],
  [257, 'ustar\0', 'a tar archive; unpack it first'],
  [257, 'ustar  \0', 'a tar archive; unpack it first'],
  [0, 'ARROW1\0', 'in the Arrow or Feather format; convert it to Parquet'],
  [0, 'SQLite format 3\0', 'an SQLite database; export a table as CSV'],
];

/** Undefined for text. Throws ImportError for a format that is known, but not read. */
export function binaryFormatOf(bytes: Uint8Array): BinaryFormat | undefined {
  const head = String.fromCharCode(...bytes.subarray(0, SIGNATURE_BYTES));
  for (const [at, signature, description] of REFUSED)
    if (head.startsWith(signature, at)) throw new ImportError(`the file is ${description}`);
  return KNOWN.find(([signature]) => head.startsWith(signature))?.[1];
}
