/** Recognizes what a file holds by its content, and unpacks compressed text. */
import type { ByteRanges } from '@tdnode/parquet';
import { ByteStream, type FileBytes } from '../bytes/byte-stream.ts';
import { gunzipped } from '../bytes/gzip.ts';
import { SIGNATURE_BYTES, binaryFormatOf, type BinaryFormat } from '../bytes/signatures.ts';
import { ZipArchive } from '../bytes/zip-archive.ts';
import { ImportError, shownList } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { PACKAGE_RELATIONSHIPS } from './xlsx/workbook.ts';

/** What a file holds. The bytes of a text are unpacked, and their reader closes them. */
export type FileContent =
  | { readonly kind: 'text'; readonly bytes: ByteStream }
  | { readonly kind: 'workbook'; readonly archive: ZipArchive }
  | { readonly kind: 'Parquet'; readonly ranges: ByteRanges };

/** Starts one pass over a file. Throws ImportError. */
export async function openContent(file: FileBytes, options: ImportOptions): Promise<FileContent> {
  const bytes = new ByteStream(file.open());
  try {
    const format = binaryFormatOf(await bytes.peek(SIGNATURE_BYTES));
    if (format === undefined) return { kind: 'text', bytes };
    if (format === 'gzip') return await unpackedText(gunzipped(bytes, file, options));
    await bytes.close();
    const ranges = rangesOf(file, format);
    return format === 'ZIP' ? await openZip(ranges, options) : { kind: 'Parquet', ranges };
  } catch (error) {
    await bytes.close();
    throw error;
  }
}

function rangesOf({ ranges }: FileBytes, format: BinaryFormat): ByteRanges {
  if (ranges !== undefined) return ranges;
  const name = format === 'ZIP' ? 'a ZIP archive or Excel workbook' : format;
  throw new ImportError(`${name} cannot be read from a pipe; save it to a file first`);
}

async function openZip(ranges: ByteRanges, options: ImportOptions): Promise<FileContent> {
  const archive = await ZipArchive.open(ranges, options);
  const { names } = archive;
  if (names.includes(PACKAGE_RELATIONSHIPS)) return { kind: 'workbook', archive };
  if (names.length === 1) return unpackedText(archive.read(names[0]!));
  if (names.includes('mimetype') && names.includes('content.xml'))
    throw new ImportError('the file is in the OpenDocument format (.ods); save it as .xlsx');
  throw new ImportError(
    `the ZIP archive has ${names.length} files (${shownList(names)}); unpack it, and import each`,
  );
}

async function unpackedText(bytes: ByteStream): Promise<FileContent> {
  try {
    const inner = binaryFormatOf(await bytes.peek(SIGNATURE_BYTES));
    if (inner !== undefined)
      throw new ImportError(`the archive holds a ${inner} file; unpack it first`);
    return { kind: 'text', bytes };
  } catch (error) {
    await bytes.close();
    throw error;
  }
}
