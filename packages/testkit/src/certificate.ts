/** Self-signed certificates for tests, made by the `openssl` program. */
import { execFileSync } from 'node:child_process';

/** The TLS parameters of taos.cfg. */
export type CertificateSettings = Readonly<Record<'tlsCert' | 'tlsKey' | 'tlsCa', string>>;

/** Writes `<stem>.pem` and `<stem>.key`, replacing older files. The certificate is its own CA. */
export function writeCertificate(
  stem: string,
  { days = 2, host = 'localhost' }: { readonly days?: number; readonly host?: string } = {},
): CertificateSettings {
  const [tlsCert, tlsKey] = [`${stem}.pem`, `${stem}.key`];
  const kind = [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-nodes',
  ];
  const subject = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`];
  const files = ['-days', String(days), '-keyout', tlsKey, '-out', tlsCert];
  execFileSync('openssl', [...kind, ...subject, ...files], { stdio: 'pipe' });
  return { tlsCert, tlsKey, tlsCa: tlsCert };
}
