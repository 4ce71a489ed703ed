/** Ranks the manual's entries for a query. */
import type { SearchOptions } from 'minisearch';
import type { Entry } from './entry.ts';
import { subjectOf, termsOf, wordsOf } from './words.ts';

/** An entry that matches a query. */
export interface Hit {
  readonly entry: Entry;
  /** The words of the entry that match, in lower case. */
  readonly terms: readonly string[];
}

/** Returns the best hits first. */
export type Search = (query: string, limit: number) => Hit[];

/** Further words, as of a pasted log, would only cost time. */
const MAX_WORDS = 12;
const MAX_WORD_LENGTH = 64;
/** Shorter words begin too many others. */
const MIN_PREFIX_LENGTH = 3;
/** The share of a word's letters that may be mistyped. Two swapped letters count as two. */
const FUZZINESS = 0.3;
const FIELD_WEIGHTS = { heading: 4, page: 1.5, text: 1, details: 0.5 };
/** A page's first lines explain its subject. A row's few words would otherwise match too well. */
const KIND_WEIGHTS = { introduction: 2, section: 1, row: 0.3 };
/** For an entry whose heading is the whole query, such as the row of `memoryLimit`. */
const EXACT_WEIGHT = 4;
/** The changelog names every feature, but explains none. */
const CHANGELOG_WEIGHT = 0.3;

const isPrefix = (word: string): boolean => word.length >= MIN_PREFIX_LENGTH;

/** Each attempt is made only if those before it find nothing. */
const ATTEMPTS: readonly SearchOptions[] = [
  { combineWith: 'AND', prefix: isPrefix },
  { combineWith: 'AND', prefix: isPrefix, fuzzy: FUZZINESS },
  { combineWith: 'OR', prefix: isPrefix },
];

/** Indexes the entries, which takes a few tenths of a second. */
export async function openSearch(entries: readonly Entry[]): Promise<Search> {
  const { default: MiniSearch } = await import('minisearch');
  const index = new MiniSearch({
    fields: Object.keys(FIELD_WEIGHTS),
    tokenize: wordsOf,
    processTerm: termsOf,
    searchOptions: {
      boost: FIELD_WEIGHTS,
      // A name in the query is not split, so that `max_size` does not find every size.
      processTerm: (word) => word,
    },
  });
  index.addAll(entries.map((entry, id) => ({ ...entry, id })));

  return (query, limit) => {
    const words = subjectOf(query).slice(0, MAX_WORDS);
    const text = words.map((word) => word.slice(0, MAX_WORD_LENGTH)).join(' ');
    const boostDocument = (id: number): number => weightOf(entries[id]!, text);
    for (const options of ATTEMPTS) {
      const best = index.search(text, { ...options, boostDocument }).slice(0, limit);
      if (best.length > 0)
        return best.map(({ id, terms }) => ({ entry: entries[id as number]!, terms }));
    }
    return [];
  };
}

function weightOf({ kind, url, heading }: Entry, query: string): number {
  if (url.includes('/changelog')) return CHANGELOG_WEIGHT;
  return KIND_WEIGHTS[kind] * (heading.toLowerCase() === query ? EXACT_WEIGHT : 1);
}
