import type { SegmentFile } from '../manifest/segment-file.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { IndexPrefetch } from './index-prefetch.ts';

/** All pages of a file's index, and undefined where the work waits for the disk. Throws CorruptionError. */
export function* loadedPages(file: SegmentFile): Generator<IndexPage | undefined, void> {
  using prefetch = new IndexPrefetch(file);
  yield* prefetch.loadRoot();
  const index = file.reader();
  for (let number = 0; number < index.pages.length; number++) {
    yield* prefetch.loadPage(number);
    yield index.page(number);
  }
}
