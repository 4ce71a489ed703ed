import { expect, test } from 'vitest';
import { isCrossSiteForm, isFromBrowser } from './browser.ts';

const page = 'text/html,application/xhtml+xml;q=0.9,*/*;q=0.8';
const host = 'hadoop1:6041';

test.each([
  ['curl', { host, accept: '*/*' }, false, false],
  ['collectd', { host }, false, false],
  ['the address bar', { host, accept: page }, true, false],
  [
    'the address bar over TLS',
    { host, accept: page, 'sec-fetch-site': 'none', 'sec-fetch-mode': 'navigate' },
    true,
    false,
  ],
  ['a same-origin script', { host, accept: '*/*', origin: 'http://hadoop1:6041' }, true, false],
  [
    'a cross-origin script that sends an Origin header',
    { host, accept: '*/*', origin: 'http://x' },
    true,
    false,
  ],
  ['a same-origin form', { host, accept: page, origin: 'http://hadoop1:6041' }, true, false],
  ['a cross-origin form', { host, accept: page, origin: 'http://x' }, true, true],
  ['a form in a local file', { host, accept: page, origin: 'null' }, true, true],
  [
    'an image on another page',
    { host, accept: 'image/*', 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'no-cors' },
    true,
    true,
  ],
  [
    'a link to our own image',
    { host, 'sec-fetch-site': 'same-origin', 'sec-fetch-mode': 'no-cors' },
    true,
    false,
  ],
])('%s', (_, headers, fromBrowser, foreignForm) => {
  expect([isFromBrowser(headers), isCrossSiteForm(headers)]).toEqual([fromBrowser, foreignForm]);
});
