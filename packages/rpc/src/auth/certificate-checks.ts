/** Checks of certificate expiry, and of whether new certificates may replace those in use. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { TlsPem } from './tls.ts';

/** The validity period of the certificate that a parameter names, in epoch ms. */
export interface CertificateValidity {
  readonly parameter: 'tlsCert' | 'tlsCa';
  readonly notBefore: number;
  readonly notAfter: number;
}

/** Parses every certificate of a PEM file; throws if one is damaged or truncated. */
function certificatesIn(pem: string): X509Certificate[] {
  return pem
    .split(/(?=-----BEGIN )/u)
    .filter((block) => /^-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE/u.test(block))
    .map((block) => new X509Certificate(block));
}

function validityOf(
  parameter: CertificateValidity['parameter'],
  { validFrom, validTo }: X509Certificate,
): CertificateValidity {
  return { parameter, notBefore: Date.parse(validFrom), notAfter: Date.parse(validTo) };
}

/**
 * Returns up to two validity periods. For tlsCert, that of the certificate in the chain that
 * expires first. For tlsCa, that of the chain's issuer, if the file has it (the last to expire, if
 * it has several). Other authorities in tlsCa may be old or unrelated, so their expiry does not
 * matter.
 */
export function validitiesOf({ cert, ca = '' }: TlsPem): CertificateValidity[] {
  const chain = certificatesIn(cert);
  const issuers = certificatesIn(ca).filter((authority) =>
    chain.some((one) => one.checkIssued(authority)),
  );
  const own = chain
    .map((one) => validityOf('tlsCert', one))
    .toSorted((a, b) => a.notAfter - b.notAfter);
  const issuing = issuers
    .map((one) => validityOf('tlsCa', one))
    .toSorted((a, b) => b.notAfter - a.notAfter);
  return [...own.slice(0, 1), ...issuing.slice(0, 1)];
}

/** Why clients that accept `current` would reject `next`; undefined if no such reason is known. */
export function replacementProblem(
  current: TlsPem,
  next: TlsPem,
  fqdn: string,
  nowMs: number,
): string | undefined {
  const [before, after] = [new X509Certificate(current.cert), new X509Certificate(next.cert)];
  const isValid = (certificate: X509Certificate): boolean =>
    Date.parse(certificate.validFrom) <= nowMs && nowMs <= Date.parse(certificate.validTo);
  if (isValid(before) && !isValid(after))
    return `is valid only from ${after.validFrom} to ${after.validTo}`;
  if (namesHost(current, fqdn) && !namesHost(next, fqdn)) return `does not name this host, ${fqdn}`;
  return undefined;
}

/** Whether the certificate is for this host name or address. */
export function namesHost({ cert }: TlsPem, fqdn: string): boolean {
  const certificate = new X509Certificate(cert);
  return (isIP(fqdn) === 0 ? certificate.checkHost(fqdn) : certificate.checkIP(fqdn)) !== undefined;
}
