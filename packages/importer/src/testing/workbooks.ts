/** Builds ZIP archives and workbooks for tests. */
import { TextReader, Uint8ArrayWriter, ZipWriter } from '@zip.js/zip.js';

/** What a workbook has beside its cells. */
export interface WorkbookParts {
  /** The content of each `si`. */
  readonly strings?: readonly string[];
  /** The id or code of the format of each style from 1. */
  readonly formats?: readonly (number | string)[];
  readonly properties?: string;
  /** What follows the cells of each sheet. */
  readonly trailer?: string;
  readonly respell?: (xml: string) => string;
}

/** `level` 0 stores the files as they are. */
export async function zipOf(
  files: Readonly<Record<string, string>>,
  level = 6,
): Promise<Uint8Array> {
  const writer = new ZipWriter(new Uint8ArrayWriter(), { useWebWorkers: false, level });
  for (const [name, text] of Object.entries(files)) await writer.add(name, new TextReader(text));
  return writer.close();
}

/** A row whose cells are numbers, inline strings, or XML. */
export function row(...cells: readonly (string | number)[]): string {
  const xml = cells.map((cell) => {
    if (typeof cell === 'number') return `<c><v>${cell}</v></c>`;
    return cell.startsWith('<') ? cell : `<c t="inlineStr"><is><t>${cell}</t></is></c>`;
  });
  return `<row>${xml.join('')}</row>`;
}

/** A number in one of the workbook's formats. */
export function styled(value: number, style = 1): string {
  return `<c s="${style}"><v>${value}</v></c>`;
}

/** `sheets`: the rows of each. The sheet named `hidden` is hidden. */
export function workbookOf(
  sheets: Readonly<Record<string, string>>,
  parts: WorkbookParts = {},
): Promise<Uint8Array> {
  const { strings = [], formats = [22], properties = '', trailer = '', respell = String } = parts;
  const names = Object.keys(sheets);
  const list = names.map(
    (name, i) =>
      `<sheet name="${name}" state="${name === 'hidden' ? name : 'visible'}" r:id="r${i}"/>`,
  );
  const codes = formats.map((code, i) => `<numFmt numFmtId="${200 + i}" formatCode='${code}'/>`);
  const styles = formats.map(
    (code, i) => `<xf numFmtId="${typeof code === 'number' ? code : 200 + i}"/>`,
  );
  const files: Record<string, string> = {
    '_rels/.rels': links([['officeDocument', 'xl/workbook.xml']]),
    'xl/workbook.xml': `<workbook><workbookPr ${properties}/><sheets>${list.join('')}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': links([
      ...names.map((_, i) => ['worksheet', `/xl/sheets/${i}.xml`]),
      ['sharedStrings', 'sharedStrings.xml'],
      ['styles', '../xl/styles.xml'],
    ]),
    'xl/sharedStrings.xml': `<sst>${strings.map((text) => `<si>${text}</si>`).join('')}</sst>`,
    'xl/styles.xml': `<styleSheet><numFmts>${codes.join('')}</numFmts><cellStyleXfs><xf/></cellStyleXfs><cellXfs><xf/>${styles.join('')}</cellXfs></styleSheet>`,
  };
  for (const [i, name] of names.entries())
    files[`xl/sheets/${i}.xml`] =
      `<worksheet><sheetData>${sheets[name]}</sheetData>${trailer}</worksheet>`;
  return zipOf(
    Object.fromEntries(Object.entries(files).map(([name, xml]) => [name, respell(xml)])),
  );
}

function links(targets: readonly string[][]): string {
  const items = targets.map(
    ([type, target], i) =>
      `<Relationship Id="r${i}" Type="relationships/${type}" Target="${target}"/>`,
  );
  return `<Relationships>${items.join('')}</Relationships>`;
}
