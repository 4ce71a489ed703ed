import { ImportError, shown } from '../../import-error.ts';
import { looseName } from '../../read/names.ts';
import { MAX_COLUMNS } from '../../read/record-reader.ts';

/** A key of the rows, or of an object in them. */
export interface JsonKey {
  /** Such as `position.x`. */
  readonly path: string;
  /** An object under it is one value, instead of a column for each member. */
  readonly isWhole: boolean;
  readonly members: Map<string, JsonKey>;
  hasValue: boolean;
  /** Undefined if it has no column in the current pass. */
  column: number | undefined;
}

/** Limits the nesting too. */
const MAX_PATH_LENGTH = 1024;

/** The keys that a file has shown so far, in the order of their first use. */
export class JsonKeys {
  readonly root: JsonKey = newKey('', false);
  readonly #all: JsonKey[] = [];
  readonly #wholeNames: ReadonlySet<string>;

  /** `wholeNames`: columns that the table or an option names, and that are therefore not split. */
  constructor(wholeNames: readonly string[]) {
    this.#wholeNames = new Set(wholeNames.map(looseName));
  }

  /** Finds or adds a key. Throws ImportError if there are too many. */
  member(parent: JsonKey, name: string): JsonKey {
    const known = parent.members.get(name);
    if (known !== undefined) return known;
    const path = parent === this.root ? name : `${parent.path}.${name}`;
    if (this.#all.length === MAX_COLUMNS)
      throw new ImportError(
        `the file has more than ${MAX_COLUMNS} different keys, such as ${shown(path)}; each row must be an object of its own`,
      );
    if (path.length > MAX_PATH_LENGTH)
      throw new ImportError(`the key ${shown(path)} is longer than ${MAX_PATH_LENGTH} characters`);
    const key = newKey(path, this.#wholeNames.has(looseName(path)));
    parent.members.set(name, key);
    this.#all.push(key);
    return key;
  }

  /** Gives a column to each key, unless it has only objects and nulls. Returns their headings. */
  assignColumns(): string[] {
    const headings: string[] = [];
    for (const key of this.#all) {
      const isColumn = key.hasValue || key.members.size === 0;
      key.column = isColumn ? headings.length : undefined;
      if (isColumn) headings.push(key.path);
    }
    return headings;
  }
}

function newKey(path: string, isWhole: boolean): JsonKey {
  return { path, isWhole, members: new Map(), hasValue: false, column: undefined };
}
