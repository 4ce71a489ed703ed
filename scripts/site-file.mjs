// Part of `npm run build`: the form in which taosd gets the files of the console and of the manual.
import { gzipSync } from 'node:zlib';

/** The content types of what esbuild writes for a browser, by extension. */
export const ASSET_TYPES = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
};

/** Returns a `SiteFile` of package http. */
export function siteFile(url, type, content) {
  return { path: url, type, gzip: gzipSync(content, { level: 9 }).toString('base64') };
}
