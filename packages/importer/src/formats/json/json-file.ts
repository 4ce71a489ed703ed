import type * as LosslessJson from 'lossless-json';
import type { TextInput } from '../../bytes/text-input.ts';
import { ImportError, shown } from '../../import-error.ts';
import { layoutOfNames, type Layout } from '../../read/layout.ts';
import {
  absentRecord,
  brokenRecord,
  type CsvRecord,
  type StoredAs,
} from '../../read/record-reader.ts';
import type { TableFile } from '../../read/table-file.ts';
import type { JsonKey, JsonKeys } from './json-keys.ts';
import { JsonSplitter, type JsonText } from './json-splitter.ts';

/** A parsed object: its keys, and their fields. */
interface Members {
  readonly line: number;
  readonly keys: JsonKey[];
  readonly fields: (string | null)[];
  readonly storedAs: (StoredAs | undefined)[];
}

/**
 * Bounds a batch by its fields, because each row gets a field for every key of the file, however
 * few keys it has itself.
 */
const MAX_BATCH_FIELDS = 1 << 20;

/** JSON with one object for each row. Its columns are the keys of the sample and of earlier passes. */
export class JsonFile implements TableFile {
  readonly format = 'JSON';
  readonly layout: Layout;
  readonly sample: readonly CsvRecord[];
  readonly #json: typeof LosslessJson;
  readonly #input: TextInput;
  readonly #keys: JsonKeys;
  readonly #splitter: JsonSplitter;
  #parsed: (Members | CsvRecord)[];
  #lastLine = 0;

  private constructor(json: typeof LosslessJson, input: TextInput, text: string, keys: JsonKeys) {
    this.#json = json;
    this.#input = input;
    this.#keys = keys;
    this.#splitter = new JsonSplitter(text, input.firstLine);
    this.#parsed = this.#parseAll(text);
    this.layout = layoutOfNames(keys.assignColumns());
    this.sample = this.#takeBatch();
    const broken = this.sample.find(({ isBroken }) => isBroken);
    if (this.layout.width === 0 && broken !== undefined)
      throw new ImportError(`line ${broken.line}: ${broken.problem}`);
  }

  /** `text` is the beginning of `input`. Throws ImportError. */
  static async open(input: TextInput, text: string, keys: JsonKeys): Promise<JsonFile> {
    return new JsonFile(await import('lossless-json'), input, text, keys);
  }

  get bytesRead(): number {
    return this.#input.bytes.position;
  }

  get isAtEnd(): boolean {
    return this.#input.isAtEnd && this.#parsed.length === 0;
  }

  async next(): Promise<CsvRecord[]> {
    if (this.#parsed.length === 0) this.#parsed = this.#parseAll(await this.#input.next());
    return this.#takeBatch();
  }

  notes(): string[] {
    return [];
  }

  close(): Promise<void> {
    return this.#input.bytes.close();
  }

  #parseAll(piece: string): (Members | CsvRecord)[] {
    const { isAtEnd } = this.#input;
    const texts = this.#splitter.push(piece, isAtEnd);
    const parsed = texts.map((text) => this.#parse(text));
    this.#lastLine = texts.at(-1)?.line ?? this.#lastLine;
    if (isAtEnd && this.#splitter.isInArray)
      parsed.push(
        brokenRecord(this.#lastLine + 1, 'the JSON array is not closed, so the file is cut off'),
      );
    return parsed;
  }

  #parse({ text, line }: JsonText): Members | CsvRecord {
    if (!text.startsWith('{'))
      return brokenRecord(
        line,
        `${shown(text)} is not a JSON object such as {"time": …, "value": …}`,
      );
    const members: Members = { line, keys: [], fields: [], storedAs: [] };
    try {
      this.#collect(this.#json.parse(withQuotedWords(text)) as object, this.#keys.root, members);
      return members;
    } catch (error) {
      // The parser is recursive, and overflows the stack.
      if (error instanceof RangeError) return brokenRecord(line, 'the JSON is nested too deeply');
      if (!(error instanceof SyntaxError)) throw error;
      return brokenRecord(line, `invalid JSON: ${error.message}`);
    }
  }

  #collect(object: object, parent: JsonKey, members: Members): void {
    for (const name of Object.keys(object)) {
      const key = this.#keys.member(parent, name);
      const value = (object as Record<string, unknown>)[name];
      if (value === null) this.#addNull(key, members);
      else if (typeof value === 'string') addField(members, key, value, 'text');
      else if (value instanceof this.#json.LosslessNumber)
        addField(members, key, value.value, 'number');
      else if (typeof value !== 'object' || Array.isArray(value) || key.isWhole)
        addField(members, key, this.#json.stringify(value)!, undefined);
      else this.#collect(value, key, members);
    }
  }

  /** A null in place of an object is a null in each of its members. */
  #addNull(key: JsonKey, members: Members): void {
    addField(members, key, null, undefined);
    for (const member of key.members.values()) this.#addNull(member, members);
  }

  #takeBatch(): CsvRecord[] {
    const rows = this.#parsed.splice(0, Math.ceil(MAX_BATCH_FIELDS / this.layout.width));
    return rows.map((row) => ('keys' in row ? this.#recordOf(row) : row));
  }

  #recordOf({ line, keys, fields, storedAs }: Members): CsvRecord {
    const record = absentRecord(this.layout.width, line);
    for (let i = 0; i < keys.length; i++) {
      const { column, path } = keys[i]!;
      if (column !== undefined) {
        record.fields[column] = fields[i]!;
        record.storedAs[column] = storedAs[i];
      } else if (fields[i] !== null)
        return brokenRecord(
          line,
          `the first rows lack the key ${shown(path)}; a pipe is not searched for keys, so save it to a file`,
        );
    }
    return record;
  }
}

function addField(
  members: Members,
  key: JsonKey,
  field: string | null,
  storedAs: StoredAs | undefined,
): void {
  key.hasValue ||= field !== null;
  members.keys.push(key);
  members.fields.push(field);
  members.storedAs.push(storedAs);
}

/** Python writes NaN and Infinity without quotes, which JSON does not allow. */
function withQuotedWords(text: string): string {
  if (!/NaN|Infinity/.test(text)) return text;
  let isInString = false;
  return text.replaceAll(/\\.|"|NaN|-?Infinity/g, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token === '"' ? token : `"${token}"`;
  });
}
