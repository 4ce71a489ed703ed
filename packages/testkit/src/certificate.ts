/**
 * Self-signed certificates for tests. Node.js can sign but not build one, so this file writes the
 * DER of RFC 5280, 4.1.
 */
import { X509Certificate, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';

/** The TLS parameters of taos.cfg. */
export type CertificateSettings = Readonly<Record<'tlsCert' | 'tlsKey' | 'tlsCa', string>>;

interface CertificateOptions {
  readonly days?: number;
  readonly host?: string;
}

const Tag = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  objectId: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  sequence: 0x30,
  set: 0x31,
  dnsName: 0x82,
  version: 0xa0,
  extensions: 0xa3,
} as const;

/** Set in the first byte of a length if that byte counts the bytes that follow. */
const LONG_LENGTH = 0x80;
const DAY_MS = 86_400_000;

const COMMON_NAME = objectId('550403');
const SUBJECT_ALT_NAME = objectId('551d11');
const BASIC_CONSTRAINTS = objectId('551d13');
const ECDSA_WITH_SHA256 = sequence(objectId('2a8648ce3d040302'));
const VERSION_3 = element(Tag.version, element(Tag.integer, Buffer.of(2)));
const IS_CA = sequence(element(Tag.boolean, Buffer.of(0xff)));
const NO_UNUSED_BITS = Buffer.of(0);

/** A certificate that is valid from now and is its own CA, with its key, as PEM. */
export function newCertificate(
  options: CertificateOptions = {},
): Readonly<Record<'cert' | 'key' | 'ca', string>> {
  const { days = 2, host = 'localhost' } = options;
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  // The first byte keeps the number positive and its encoding minimal.
  const serial = element(Tag.integer, Buffer.of(1), randomBytes(15));
  const commonName = sequence(COMMON_NAME, element(Tag.utf8String, Buffer.from(host)));
  const name = sequence(element(Tag.set, commonName));
  const now = Date.now();
  const extensions = sequence(
    extension(BASIC_CONSTRAINTS, IS_CA),
    extension(SUBJECT_ALT_NAME, sequence(element(Tag.dnsName, Buffer.from(host)))),
  );
  const signed = sequence(
    VERSION_3,
    serial,
    ECDSA_WITH_SHA256,
    name, // issuer
    sequence(utcTime(now), utcTime(now + days * DAY_MS)),
    name, // subject
    publicKey.export({ type: 'spki', format: 'der' }),
    element(Tag.extensions, extensions),
  );
  const signature = element(Tag.bitString, NO_UNUSED_BITS, sign('sha256', signed, privateKey));
  const cert = new X509Certificate(sequence(signed, ECDSA_WITH_SHA256, signature)).toString();
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }), ca: cert };
}

/** Writes a new certificate to `<stem>.pem` and `<stem>.key`, replacing older files. */
export function writeCertificate(stem: string, options?: CertificateOptions): CertificateSettings {
  const [tlsCert, tlsKey] = [`${stem}.pem`, `${stem}.key`];
  const { cert, key } = newCertificate(options);
  writeFileSync(tlsKey, key, { mode: 0o600 });
  writeFileSync(tlsCert, cert);
  return { tlsCert, tlsKey, tlsCa: tlsCert };
}

/** Tag, length and content, for contents below 64 KiB. */
function element(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  if (length < LONG_LENGTH) return Buffer.of(tag, length, ...content);
  const digits = length <= 0xff ? [length] : [length >> 8, length & 0xff];
  return Buffer.of(tag, LONG_LENGTH | digits.length, ...digits, ...content);
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return element(Tag.sequence, ...parts);
}

function objectId(hex: string): Buffer {
  return element(Tag.objectId, Buffer.from(hex, 'hex'));
}

function extension(id: Buffer, value: Buffer): Buffer {
  return sequence(id, element(Tag.octetString, value));
}

/** YYMMDDHHMMSSZ, the form for years before 2050. */
function utcTime(ms: number): Buffer {
  const digits = new Date(ms).toISOString().replaceAll(/\D/gu, '');
  return element(Tag.utcTime, Buffer.from(`${digits.slice(2, 14)}Z`));
}
