/** Reads what the sheets of a workbook share: their list, the strings, the formats and the date system. */
import type { ZipArchive } from '../../bytes/zip-archive.ts';
import { ImportError } from '../../import-error.ts';
import { RichText, builtInFormat, formatOfCode, type NumberFormat } from './cell-values.ts';
import { localName, openPart, xmlText, type Attributes, type XmlHandler } from './xml-part.ts';

/** A sheet of cells. */
export interface Sheet {
  readonly name: string;
  /** Its file in the archive. */
  readonly part: string;
  readonly isHidden: boolean;
}

/** All that is needed to read a sheet. */
export interface Workbook {
  readonly sheets: readonly Sheet[];
  readonly strings: readonly string[];
  /** By the index of a cell's style. */
  readonly formats: readonly NumberFormat[];
  readonly countsFrom1904: boolean;
}

/** A link to a part. `type` is the last word of its address, which both editions of the standard share. */
interface Relationship {
  readonly type: string;
  readonly part: string;
}

/** Every Office document has this part. */
export const PACKAGE_RELATIONSHIPS = '_rels/.rels';
/** Parts other than sheets are held in memory. */
const MAX_PART_BYTES = 256 << 20;

/** Throws ImportError. */
export async function readWorkbook(archive: ZipArchive): Promise<Workbook> {
  const main = partOfType(await relationshipsOf(archive, ''), 'officeDocument');
  if (main === undefined || !main.endsWith('.xml'))
    throw new ImportError('the file is not an .xlsx workbook; if it is .xlsb, save it as .xlsx');
  const links = await relationshipsOf(archive, main);
  const sheets: Sheet[] = [];
  let countsFrom1904 = false;
  await readPart(archive, main, {
    open(element, attributes) {
      // An extension has another element of this name, without the attribute.
      if (element === 'workbookPr')
        countsFrom1904 ||= /^(?:1|true)$/.test(attributes()['date1904'] ?? '');
      if (element !== 'sheet') return;
      const { name = '', state = 'visible' } = attributes();
      const link = links.get(relationshipId(attributes()));
      if (link === undefined && state === 'visible')
        throw new Error(`the sheet ${name} has no part`);
      if (link?.type === 'worksheet')
        sheets.push({ name: xmlText(name), part: link.part, isHidden: state !== 'visible' });
    },
  });
  if (sheets.length === 0)
    throw new ImportError('the file is an Office document without a sheet of cells');
  const strings = await readStrings(archive, partOfType(links, 'sharedStrings'));
  const formats = await readFormats(archive, partOfType(links, 'styles'));
  return { sheets, strings, formats, countsFrom1904 };
}

async function readPart(archive: ZipArchive, name: string, handler: XmlHandler): Promise<void> {
  if (archive.sizeOf(name) > MAX_PART_BYTES)
    throw new ImportError(
      `the workbook's part ${name} has more than ${MAX_PART_BYTES >> 20} MiB; save the sheet as CSV`,
    );
  const part = await openPart(archive, name, handler);
  try {
    while (!part.input.isAtEnd) await part.advance();
  } finally {
    await part.input.bytes.close();
  }
}

/** The links of a part, by their ids. */
async function relationshipsOf(
  archive: ZipArchive,
  part: string,
): Promise<Map<string, Relationship>> {
  const folder = part.slice(0, part.lastIndexOf('/') + 1);
  const links = new Map<string, Relationship>();
  await readPart(archive, `${folder}_rels/${part.slice(folder.length)}.rels`, {
    open(element, attributes) {
      const { Id: id = '', Type: type = '', Target: target = '', TargetMode: mode } = attributes();
      if (element !== 'Relationship' || mode === 'External') return;
      const { pathname } = new URL(xmlText(target), `file:///${folder}`);
      links.set(id, {
        type: type.slice(type.lastIndexOf('/') + 1),
        part: decodeURIComponent(pathname.slice(1)),
      });
    },
  });
  return links;
}

function partOfType(links: ReadonlyMap<string, Relationship>, type: string): string | undefined {
  return [...links.values()].find((link) => link.type === type)?.part;
}

function relationshipId(attributes: Attributes): string {
  return Object.entries(attributes).find(([name]) => localName(name) === 'id')?.[1] ?? '';
}

async function readStrings(archive: ZipArchive, part: string | undefined): Promise<string[]> {
  const strings: string[] = [];
  // Some programs link to this part without writing it, if no cell needs it.
  if (part === undefined || !archive.names.includes(part.toLowerCase())) return strings;
  const runs = new RichText();
  await readPart(archive, part, {
    open: (element) => runs.open(element),
    close(element, text) {
      if (element === 'si') strings.push(runs.take());
      else runs.close(element, text);
    },
  });
  return strings;
}

async function readFormats(archive: ZipArchive, part: string | undefined): Promise<NumberFormat[]> {
  if (part === undefined) return [];
  const defined = new Map<number, NumberFormat>();
  const formatIds: number[] = [];
  // Other lists have elements of the same names, for named styles and conditional formats.
  let list: string | undefined;
  await readPart(archive, part, {
    open(element, attributes) {
      if (element === 'numFmts' || element === 'cellXfs') list = element;
      const { numFmtId = '0', formatCode = '' } = attributes();
      if (list === 'numFmts' && element === 'numFmt')
        defined.set(Number(numFmtId), formatOfCode(xmlText(formatCode)));
      if (list === 'cellXfs' && element === 'xf') formatIds.push(Number(numFmtId));
    },
    close(element) {
      if (element === list) list = undefined;
    },
  });
  return formatIds.map((id) => defined.get(id) ?? builtInFormat(id));
}
