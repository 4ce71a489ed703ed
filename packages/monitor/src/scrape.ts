import type { MetricsScrape, MetricsSources } from './metrics.ts';

/**
 * Returns the function that renders `/metrics`. The library is loaded now, in the background,
 * because an import needs the thread pool, which a hung disk can exhaust. Its collectors start at
 * the first scrape.
 */
export function scraper(sources: MetricsSources): MetricsScrape {
  const loading = import('./metrics.ts');
  loading.catch(() => undefined); // each scrape reports the failure
  let page: Promise<MetricsScrape> | undefined;
  return async (user) => {
    page ??= loading.then(({ metricsPage }) => metricsPage(sources));
    return (await page)(user);
  };
}
