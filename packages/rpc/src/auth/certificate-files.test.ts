/** Tests reloads and expiry warnings, with real files and a controlled clock. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { systemClock, type Logger } from '@tdnode/common';
import { writeCertificate, type CertificateSettings } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { CertificateFiles } from './certificate-files.ts';

const DAY_MS = 86_400_000;
let stem = '';
let aheadMs = 0;
let lines: string[] = [];
let files: CertificateFiles | undefined;
const logger: Logger = {
  error: (_, text) => void lines.push(`error ${text}`),
  warn: (_, text) => void lines.push(`warn ${text}`),
  info: (_, text) => void lines.push(`info ${text}`),
  debug: () => {},
};

beforeEach(() => {
  stem = path.join(fs.mkdtempSync(path.join(tmpdir(), 'tdnode-certs-')), 'host');
  aheadMs = 0;
  lines = [];
});
afterEach(() => {
  files?.close();
  fs.rmSync(path.dirname(stem), { recursive: true });
});

function open(settings: CertificateSettings): CertificateFiles {
  const clock = { ...systemClock, now: () => Date.now() + aheadMs };
  files = new CertificateFiles({ ...settings, fqdn: 'localhost' }, clock, logger);
  return files;
}

test('changed files replace the certificate and its expiry, once', () => {
  const watched = open(writeCertificate(stem));
  const before = watched.validities[0]!.notAfter;
  let changes = 0;
  watched.tls!.onChange(() => changes++);
  expect(watched.poll()).toBe('unchanged');
  const { tlsCert } = writeCertificate(stem, { days: 90 });
  expect([watched.poll(), watched.poll(), changes]).toEqual(['reloaded', 'unchanged', 1]);
  expect(watched.tls!.cert).toBe(fs.readFileSync(tlsCert, 'utf8'));
  expect(
    watched.validities.map(({ parameter, notAfter }) => [
      parameter,
      Math.round((notAfter - before) / DAY_MS),
    ]),
  ).toEqual([
    ['tlsCert', 88],
    ['tlsCa', 88],
  ]);
});

test.each<[string, () => unknown]>([
  ['cannot be read', () => fs.rmSync(`${stem}.key`)],
  ['holds no certificate', () => fs.writeFileSync(`${stem}.pem`, '')],
  [
    'holds an unusable certificate',
    () => fs.appendFileSync(`${stem}.pem`, '-----BEGIN CERTIFICATE-----\nMII'),
  ],
  ['is not the key', () => fs.copyFileSync(writeCertificate(`${stem}2`).tlsKey, `${stem}.key`)],
  ['does not name this host', () => writeCertificate(stem, { days: 90, host: 'other.invalid' })],
  ['is valid only from', () => writeCertificate(stem, { days: 1 })],
])('a file that "%s" keeps the old certificate and is logged once', (reason, damage) => {
  const watched = open(writeCertificate(stem, { days: 90 }));
  const { pem } = watched.tls!;
  aheadMs = 2 * DAY_MS;
  damage();
  expect([watched.poll(), watched.poll()]).toEqual(['failed', 'failed']);
  expect(watched.tls!.pem).toBe(pem);
  expect(lines).toEqual([expect.stringMatching(new RegExp(`^error .*${reason}`))]);
  writeCertificate(stem, { days: 90 });
  expect(watched.poll()).toBe('reloaded');
});

test.each([
  [365, 334, 335.5],
  [8, 5, 6.5],
])(
  'a certificate for %i days is quiet on day %i, then warns daily, then logs errors',
  (days, quiet, late) => {
    const watched = open({ ...writeCertificate(stem, { days }), tlsCa: '' });
    const logged = [quiet, late, late + 0.5, late + 1.25, days + 0.1].map((day) => {
      aheadMs = day * DAY_MS;
      watched.poll();
      return lines.splice(0).map((line) => /^(\w+) .* (expire.) at/.exec(line)?.slice(1).join(' '));
    });
    expect(logged).toEqual([[], ['warn expires'], [], ['warn expires'], ['error expired']]);
  },
);

test('an expired certificate is logged at the start; an unrelated authority is not', () => {
  aheadMs = 3 * DAY_MS;
  open({
    ...writeCertificate(stem),
    tlsCa: writeCertificate(`${stem}2`, { host: 'ca.invalid' }).tlsCa,
  });
  expect(lines).toEqual([
    expect.stringContaining(`error the certificate in tlsCert ${stem}.pem expired`),
  ]);
});

test('a reload without TLS logs that TLS is off', () => {
  open({ tlsCert: '', tlsKey: '', tlsCa: '' }).reload();
  expect(lines).toEqual(['info certificate reload requested: TLS is off']);
});
