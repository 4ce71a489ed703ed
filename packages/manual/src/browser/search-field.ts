/** The search field. Its results replace the article, and its text is the URL's parameter `q`. */
import { ENTRIES_URL, type Entry } from '../search/entry.ts';
import { openSearch, type Search } from '../search/search.ts';
import { resultList, statusLine } from './result-list.ts';

const MAX_HITS = 25;

/** Connects the field to the area for results, and shows those of the URL's query. */
export function startSearchField(field: HTMLInputElement, results: HTMLElement): void {
  let search: Promise<Search> | undefined;

  const show = async (): Promise<void> => {
    const query = field.value.trim();
    results.hidden = query === '';
    if (query === '') return;
    if (search === undefined) results.replaceChildren(statusLine('Searching…'));
    try {
      const find = await (search ??= loadSearch());
      results.replaceChildren(...resultList(query, find(query, MAX_HITS)));
    } catch (error) {
      search = undefined; // the next key tries again
      results.replaceChildren(statusLine(`The search could not be loaded: ${String(error)}`));
    }
  };

  const showUrlQuery = (): void => {
    field.value = new URLSearchParams(location.search).get('q') ?? '';
    void show();
  };

  field.addEventListener('input', () => {
    scrollTo(0, 0);
    void show();
    storeInUrl(field.value.trim());
  });
  field.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter') void show().then(() => results.querySelector('a')?.click());
  });
  document.addEventListener('keydown', (event) => {
    if (event.key !== '/' || event.target === field) return;
    event.preventDefault();
    field.focus();
  });
  // Also when the browser restores a page with the text that the field had then.
  addEventListener('pageshow', showUrlQuery);
}

async function loadSearch(): Promise<Search> {
  const response = await fetch(ENTRIES_URL);
  if (!response.ok) throw new Error(`the server has answered with status ${response.status}`);
  return openSearch((await response.json()) as Entry[]);
}

/** So that the results can be shared, and the back button returns to them. */
function storeInUrl(query: string): void {
  const url = new URL(location.href);
  url.search = query === '' ? '' : new URLSearchParams({ q: query }).toString();
  history.replaceState(null, '', url);
}
