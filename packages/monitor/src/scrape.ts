import type { MetricsScrape, MetricsSources } from './metrics.ts';

/**
 * Returns the function that renders `/metrics`. The metrics library is loaded at the first scrape,
 * since most dnodes start without one.
 */
export function scraper(sources: MetricsSources): MetricsScrape {
  let page: Promise<MetricsScrape> | undefined;
  return async (user) => {
    page ??= import('./metrics.ts').then(({ metricsPage }) => metricsPage(sources));
    return (await page)(user);
  };
}
