import { BoundedCache } from '@tdnode/common';
import { MAX_CACHED_LENGTH } from '@tdnode/sql';
import { detached } from './words.ts';

const MAX_TEXTS = 256;

/**
 * What has been parsed from short texts with parameters. Sessions share it, because many drivers
 * prepare a statement again for every run.
 */
export class SharedTrees<Tree> {
  readonly #trees = new BoundedCache<string, Tree>(MAX_TEXTS);

  /** Calls `parse` unless the text is known. Undefined for a text that is not shared. */
  get(text: string, parse: (text: string) => Tree): Tree | undefined {
    if (text.length > MAX_CACHED_LENGTH || !text.includes('$1')) return undefined;
    const known = this.#trees.get(text);
    if (known !== undefined) return known;
    const own = detached(text);
    const tree = parse(own);
    this.#trees.set(own, tree);
    return tree;
  }
}
