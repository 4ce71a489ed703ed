export { ENTRIES_URL, MANUAL_URL, entryTitle, searchUrl, type Entry } from './search/entry.ts';
export { excerpt } from './search/excerpt.ts';
export { openSearch, type Hit, type Search } from './search/search.ts';
