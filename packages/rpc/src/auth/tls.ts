/**
 * TLS between dnodes, on serverPort and serverPort + 10. The certificate proves the host's name; that the dnode
 * belongs to the cluster is still proved by the secret.
 */
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { ErrorCode, TaosError, type Config } from '@tdnode/common';

/** What a client needs, as PEM. */
export interface ClientTls {
  /** Who signs the certificates of dnodes; undefined: the authorities that Node knows. */
  readonly ca?: string | undefined;
}

/** The contents of tlsCert, tlsKey and tlsCa. */
export interface TlsPem extends ClientTls {
  readonly cert: string;
  readonly key: string;
}

/** What a port needs. The fields may change, so they are read at each use. */
export interface TlsOptions extends TlsPem {
  /** Calls back after the fields have changed and returns a function that unsubscribes. Left out: they never change. */
  onChange?(listener: () => void): () => void;
}

/** The parameters that name the files. */
export type TlsConfig = Pick<Config, 'tlsCert' | 'tlsKey' | 'tlsCa'>;

/**
 * TLS of a client: on where taos.cfg names any of the files; undefined: off. A user's shell may not read the key of the dnode
 * whose taos.cfg it shares, and needs none. Throws TaosError where tlsCa cannot be read.
 */
export function loadClientTls(
  { tlsCert, tlsKey, tlsCa }: TlsConfig,
  readFile: (path: string) => string,
): ClientTls | undefined {
  if (tlsCert === '' && tlsKey === '' && tlsCa === '') return undefined;
  return tlsCa === '' ? {} : { ca: readCa(tlsCa, readFile) };
}

/**
 * Reads the files that the configuration of a server names; undefined: TLS is off. Throws TaosError with a sentence where one is
 * missing or is not what it should be, and where certificate and key do not belong together.
 */
export function loadTls(
  { tlsCert, tlsKey, tlsCa }: TlsConfig,
  readFile: (path: string) => string,
): TlsPem | undefined {
  if (tlsCert === '' && tlsKey === '') {
    if (tlsCa === '') return undefined;
    throw wrong('tlsCa alone is for clients: a server that uses TLS needs tlsCert and tlsKey');
  }
  if (tlsCert === '' || tlsKey === '')
    throw wrong('tlsCert and tlsKey go together: set both or none');
  const cert = read('tlsCert', tlsCert, readFile);
  const key = read('tlsKey', tlsKey, readFile);
  const privateKey = parsed(`tlsKey ${tlsKey} holds no private key`, () => createPrivateKey(key));
  const certificate = parsed(
    `tlsCert ${tlsCert} holds no certificate`,
    () => new X509Certificate(cert),
  );
  if (!certificate.checkPrivateKey(privateKey))
    throw wrong(`tlsKey ${tlsKey} is not the key of the certificate in tlsCert ${tlsCert}`);
  if (tlsCa === '') return { cert, key };
  return { cert, key, ca: readCa(tlsCa, readFile) };
}

function readCa(file: string, readFile: (path: string) => string): string {
  const ca = read('tlsCa', file, readFile);
  parsed(`tlsCa ${file} holds no certificate`, () => new X509Certificate(ca));
  return ca;
}

function read(parameter: string, file: string, readFile: (path: string) => string): string {
  return parsed(`${parameter} ${file} cannot be read`, () => readFile(file));
}

/** What `make` gives; what it throws becomes the cause of a sentence. */
function parsed<T>(otherwise: string, make: () => T): T {
  try {
    return make();
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw wrong(`${otherwise}: ${reason}`, cause);
  }
}

function wrong(detail: string, cause?: unknown): TaosError {
  return new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, { detail, cause });
}
