/** Streams the XML of a workbook's parts through saxen. */
import { TextEncodingError } from '@tdnode/common';
import { TextInput } from '../../bytes/text-input.ts';
import type { ZipArchive } from '../../bytes/zip-archive.ts';
import { ImportError, damagedFile } from '../../import-error.ts';
import { MAX_RECORD_LENGTH } from '../../read/record-reader.ts';

/** An element's attributes, whose entities are not decoded. */
export type Attributes = Readonly<Record<string, string | undefined>>;

/** Receives elements by their names without a prefix. */
export interface XmlHandler {
  open(name: string, attributes: () => Attributes): void;
  /** `text` is the content of an element without children. */
  close?(name: string, text: string): void;
}

/** A part that is being read. */
export interface XmlPart {
  readonly input: TextInput;
  /** Passes the next piece to the handler. Throws ImportError. */
  advance(): Promise<void>;
}

const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};
const MAX_DEPTH = 64;

/** Starts to read a part. The caller must close its input. */
export async function openPart(
  archive: ZipArchive,
  name: string,
  handler: XmlHandler,
): Promise<XmlPart> {
  const { Parser } = await import('saxen');
  const input = new TextInput(archive.read(name));
  const parser = new Parser();
  let text = '';
  let depth = 0;
  /** The parser holds an unfinished value, and searches it again for each piece. */
  let lengthSinceTag = 0;
  parser.on('openTag', (tag, attributes) => {
    if (++depth > MAX_DEPTH) throw new Error(`${name} is nested too deeply`);
    text = '';
    lengthSinceTag = 0;
    handler.open(localName(tag), attributes);
  });
  parser.on('text', (raw) => (text += xmlText(raw)));
  parser.on('cdata', (raw) => (text += raw));
  parser.on('closeTag', (tag) => {
    depth--;
    handler.close?.(localName(tag), text);
  });
  async function advance(): Promise<void> {
    try {
      const piece = await input.next();
      lengthSinceTag += piece.length;
      parser.write(piece);
      if (lengthSinceTag > MAX_RECORD_LENGTH)
        throw new Error(`${name} has a value of more than 4 MiB`);
      if (input.isAtEnd && depth > 0) throw new Error(`${name} ends too early`);
      if (input.isAtEnd) parser.end();
    } catch (error) {
      // The option `encoding`, which the input's error suggests, does not apply to a workbook.
      if (error instanceof ImportError && error.cause instanceof TextEncodingError)
        throw damagedFile('workbook', `${name}: ${error.cause.message}`);
      throw damagedFile('workbook', error);
    }
  }
  return { input, advance };
}

/** Decodes line ends and entities. The library's function breaks characters above U+FFFF. */
export function xmlText(raw: string): string {
  if (!/[&\r]/.test(raw)) return raw;
  return raw
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(
      /&(amp|lt|gt|quot|apos|#\d+|#x[\da-fA-F]+);/g,
      (_, name: string) => ENTITIES[name] ?? String.fromCodePoint(Number(name.replace('#', '0'))),
    );
}

/** A name without its namespace prefix. */
export function localName(name: string): string {
  return name.slice(name.indexOf(':') + 1);
}
