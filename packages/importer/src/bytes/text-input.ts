/** The text of a file. */
import { TextEncodingError, TextStreamDecoder } from '@tdnode/common';
import { ImportError } from '../import-error.ts';
import type { ByteStream } from './byte-stream.ts';

/** The error for a file that is not in the expected encoding. */
export function encodingError(cause: TextEncodingError): ImportError {
  const remedy =
    "save the file as UTF-8, or name its encoding, such as encoding='gbk' or encoding='windows-1252'";
  return new ImportError(`${cause.message}; ${remedy}`, { cause });
}

/** Decodes a stream piece by piece. */
export class TextInput {
  readonly bytes: ByteStream;
  readonly decoder: TextStreamDecoder;
  isAtEnd = false;
  /** The number of the sample's first line. */
  firstLine = 1;

  constructor(bytes: ByteStream, encoding?: string) {
    this.bytes = bytes;
    this.decoder = new TextStreamDecoder(encoding);
  }

  /** The beginning of the text, with `length` characters after its first `skip` lines. Those are left out if they end in LF. */
  async sample(length: number, skip: number): Promise<string> {
    let text = await this.next(length);
    // Where lines end in CR, an LF is part of a value.
    if (/^[^\r\n]*\r+[^\r\n]/.test(text)) return text;
    while (this.firstLine <= skip && text.includes('\n')) {
      text = text.slice(text.indexOf('\n') + 1);
      this.firstLine++;
      if (text.length < length) text += await this.next(length);
    }
    return text;
  }

  /** Returns at least `length` characters, unless the text ends. Throws ImportError. */
  async next(length = 1): Promise<string> {
    let text = '';
    while (text.length < length && !this.isAtEnd) {
      const chunk = await this.bytes.next();
      this.isAtEnd = chunk === undefined;
      try {
        text += chunk === undefined ? this.decoder.end() : this.decoder.push(chunk);
      } catch (error) {
        throw error instanceof TextEncodingError ? encodingError(error) : error;
      }
    }
    return text;
  }
}
