import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { buildSite } from './site.ts';
import { isPage, pageUrl } from './urls.ts';

const ROOT = path.resolve(import.meta.dirname, '../../../..');
const RELEASE = { version: '1.2.3', scriptUrl: '/a.js', styleUrl: '/a.css' };

/** The text of each file of a site, by its URL. */
function siteOf(read: (file: string) => Buffer): Map<string, string> {
  return new Map(buildSite(read, RELEASE).map(({ url, content }) => [url, content.toString()]));
}

/** The article of a page in a manual that has no other. */
function articleOf(markdown: string): string {
  const files: Record<string, string> = {
    'docs/README.md': '# Manual\n## Start\n[a](start/a.md)',
    'docs/start/a.md': `# A\n${markdown}`,
    'configs/nginx.conf': 'events {}',
  };
  const page = siteOf((file) => Buffer.from(files[file]!)).get('/manual/start/a')!;
  return /<\/h1>([^]*)<\/article>/u.exec(page)![1]!.trim();
}

test.each([
  ['[b](#x)', '<p><a href="/manual/start/a#x">b</a></p>'],
  ['[b](../README.md)', '<p><a href="/manual">b</a></p>'],
  ['[b](https://example.com/a.md)', '<p><a href="https://example.com/a.md">b</a></p>'],
  ['[b](../../configs/nginx.conf)', '<p><a href="/manual/configs/nginx.conf">b</a></p>'],
  [
    '[b](../internals/wal.md#x)',
    '<p>b <span class="hint">(<code>docs/internals/wal.md</code> in the source)</span></p>',
  ],
  ['drop <name> <!-- a comment -->', '<p>drop &#60;name&#62; </p>'],
  ['```\na < b\n```', '<pre tabindex="0"><code>a &#60; b</code></pre>'],
])('renders %s', (markdown, html) => {
  expect(articleOf(markdown)).toBe(html);
});

test('a picture of another format fails the build', () => {
  expect(() => articleOf('![b](b.bmp)')).toThrow('docs/start/a.md shows docs/start/b.bmp');
});

describe("the project's manual", () => {
  const site = siteOf((file) => readFileSync(path.join(ROOT, file)));
  const pages = [...site].filter(([, text]) => text.startsWith('<!doctype html>'));
  const exists = (link: string, from: string): boolean => {
    const [url, anchor] = link.split('#');
    const target = site.get(url === '' ? from : url!.replace(/\/$/u, ''));
    return target !== undefined && (anchor === undefined || target.includes(` id="${anchor}"`));
  };

  test('every page for users is in the navigation, and the internals are left out', () => {
    const files = readdirSync(path.join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' });
    const urls = files
      .filter((file) => file !== 'README.md' && isPage(`docs/${file}`))
      .map((file) => pageUrl(`docs/${file}`));
    const navigation = /<nav class="pages"[^]*?<\/nav>/u.exec(site.get('/manual')!)![0];
    expect(urls.length).toBeGreaterThan(90);
    expect(urls.filter((url) => !navigation.includes(`href="${url}"`))).toEqual([]);
    expect([...site.keys()].filter((url) => url.includes('internals'))).toEqual([]);
    expect(site.get('/manual')).not.toContain('internals');
  });

  test('every link and every entry of the search leads to a file and an anchor of the site', () => {
    const elsewhere = /^(?:\/|\/a\.css|https?:.*|data:.*)$/u;
    const broken = pages.flatMap(([url, html]) =>
      Array.from(html.matchAll(/ href="([^"]*)"/gu), ([, link]) => link!)
        .filter((link) => !elsewhere.test(link) && !exists(link, url))
        .map((link) => `${url}: ${link}`),
    );
    expect(broken).toEqual([]);
    const entries: { url: string }[] = JSON.parse(site.get('/manual/entries.json')!);
    expect(entries.filter(({ url }) => !exists(url, ''))).toEqual([]);
  });

  test('no page loads anything from another host', () => {
    const sources = pages.flatMap(([, html]) => [...html.matchAll(/ src="([^"]*)"/gu)]);
    const foreign = sources
      .map(([, source]) => source!)
      .filter((source) => source !== '/a.js' && !source.startsWith('data:') && !site.has(source));
    expect(foreign).toEqual([]);
  });
});
