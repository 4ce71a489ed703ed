import { JobError } from '../job-error.ts';

/** Inclusive bounds of an integer. */
export interface NumberRange {
  readonly min?: number;
  readonly max?: number;
}

type Json = Readonly<Record<string, unknown>>;

/**
 * Validating access to a JSON file. An error names the file, the key path and the value. Keys that
 * were never read are reported by `unknownKeys`.
 */
export class JsonReader {
  readonly #at: string;
  readonly #object: Json;
  readonly #readKeys = new Set<string>();
  readonly #children: JsonReader[] = [];

  private constructor(at: string, object: Json) {
    this.#at = at;
    this.#object = object;
  }

  /** Parses a file's text. `file` is used in error messages. */
  static of(text: string, file: string): JsonReader {
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch (error) {
      throw new JobError(`${file} is not JSON: ${(error as Error).message}`);
    }
    if (!isObject(value)) throw new JobError(`${file} must hold one object, { … }`);
    return new JsonReader(file, value);
  }

  /** Returns a key's location for error messages: `insert.json: databases[0].dbinfo.name`. */
  locationOf(key: string): string {
    return `${this.#at}${this.#at.includes(': ') ? '.' : ': '}${key}`;
  }

  /** Whether the key is present and not null. Marks it as read. */
  has(key: string): boolean {
    this.#readKeys.add(key);
    return this.#object[key] !== undefined && this.#object[key] !== null;
  }

  /** Reads a string, which is required unless there is a `fallback`. */
  text(key: string, fallback?: string): string {
    if (!this.has(key)) return this.#missing(key, fallback);
    const value = this.#object[key];
    if (typeof value === 'string') return value;
    throw this.#wrong(key, 'a quoted string');
  }

  /**
   * Reads an integer, which is required unless there is a `fallback`. A string of digits is
   * accepted too.
   */
  integer(key: string, fallback: number | undefined, { min = 0, max }: NumberRange = {}): number {
    if (!this.has(key)) return this.#missing(key, fallback);
    const value = this.#object[key];
    const number = typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value;
    const isInteger = typeof number === 'number' && Number.isSafeInteger(number);
    if (isInteger && number >= min && (max === undefined || number <= max)) return number;
    const range = max === undefined ? `of at least ${min}` : `from ${min} to ${max}`;
    throw this.#wrong(key, `an integer ${range}`);
  }

  /** Reads `yes` or `no`. */
  isYes(key: string, fallback: boolean): boolean {
    if (!this.has(key)) return fallback;
    const value = this.#object[key];
    if (typeof value === 'string' && /^(yes|no)$/i.test(value)) return /^yes$/i.test(value);
    throw this.#wrong(key, '"yes" or "no"');
  }

  /** Reads one of `words`, ignoring case, and returns it as spelled in `words`. */
  oneOf<W extends string>(key: string, words: readonly W[], fallback: W): W {
    if (!this.has(key)) return fallback;
    const value = String(this.#object[key]).toLowerCase();
    const word = words.find((one) => one.toLowerCase() === value);
    if (word !== undefined) return word;
    throw this.#wrong(key, `one of ${words.join(', ')}`);
  }

  /** Reads a string or a number; undefined if absent. */
  scalar(key: string): string | number | undefined {
    if (!this.has(key)) return undefined;
    const value = this.#object[key];
    if (typeof value === 'string' || typeof value === 'number') return value;
    throw this.#wrong(key, 'a string or a number');
  }

  /** Reads an object; undefined if absent. */
  object(key: string): JsonReader | undefined {
    if (!this.has(key)) return undefined;
    const value = this.#object[key];
    if (!isObject(value)) throw this.#wrong(key, 'an object, { … }');
    return this.#child(key, value);
  }

  /** Reads an array of objects; empty if absent. */
  objects(key: string): readonly JsonReader[] {
    if (!this.has(key)) return [];
    const value = this.#object[key];
    if (!Array.isArray(value)) throw this.#wrong(key, 'a list, [ … ]');
    return value.map((one: unknown, i) => {
      if (!isObject(one)) throw this.#wrong(`${key}[${i}]`, 'an object, { … }', one);
      return this.#child(`${key}[${i}]`, one);
    });
  }

  /** All keys of this object, with their values as strings. */
  entries(): Record<string, string> {
    return Object.fromEntries(
      Object.keys(this.#object).map((key) => [key, String(this.scalar(key) ?? '')]),
    );
  }

  /** Returns the locations of keys that were never read, in this object and its children. */
  unknownKeys(): readonly string[] {
    const here = Object.keys(this.#object).filter((key) => !this.#readKeys.has(key));
    return [
      ...here.map((key) => this.locationOf(key)),
      ...this.#children.flatMap((child) => child.unknownKeys()),
    ];
  }

  #child(key: string, value: Json): JsonReader {
    const child = new JsonReader(this.locationOf(key), value);
    this.#children.push(child);
    return child;
  }

  #missing<T>(key: string, fallback: T | undefined): T {
    if (fallback !== undefined) return fallback;
    throw new JobError(`${this.locationOf(key)} is missing`);
  }

  #wrong(key: string, what: string, value: unknown = this.#object[key]): JobError {
    return new JobError(`${this.locationOf(key)} is ${JSON.stringify(value)}, it must be ${what}`);
  }
}

function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
