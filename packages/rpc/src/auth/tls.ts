/**
 * TLS between dnodes, on serverPort (RPC) and serverPort + 10 (replication). The certificate proves
 * the host name; cluster membership is still proved by the cluster secret.
 */
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { ErrorCode, TaosError, type Config } from '@tdnode/common';

/** A client's TLS settings, as PEM. */
export interface ClientTls {
  /** The authorities that sign the dnodes' certificates; undefined for the Node.js defaults. */
  readonly ca?: string | undefined;
}

/** The contents of tlsCert, tlsKey and tlsCa. */
export interface TlsPem extends ClientTls {
  readonly cert: string;
  readonly key: string;
}

/** A server's TLS settings. The fields may change, so they are read at each use. */
export interface TlsOptions extends TlsPem {
  /**
   * Registers a listener for changes of the fields, and returns a function that unsubscribes. If
   * omitted, the fields never change.
   */
  onChange?(listener: () => void): () => void;
}

/** The parameters that name the files. */
export type TlsConfig = Pick<Config, 'tlsCert' | 'tlsKey' | 'tlsCa'>;

/**
 * Loads a client's TLS settings, or returns undefined if taos.cfg names none of the files. Only
 * tlsCa is read: a shell that shares a dnode's taos.cfg does not need its key and may lack
 * permission to read it. Throws TaosError if tlsCa is unusable.
 */
export function loadClientTls(
  { tlsCert, tlsKey, tlsCa }: TlsConfig,
  readFile: (path: string) => string,
): ClientTls | undefined {
  if (tlsCert === '' && tlsKey === '' && tlsCa === '') return undefined;
  return tlsCa === '' ? {} : { ca: readCa(tlsCa, readFile) };
}

/**
 * Reads a server's TLS files, or returns undefined if TLS is off. Throws TaosError if a file is
 * missing or invalid, or if the certificate and key do not match.
 */
export function loadTls(
  { tlsCert, tlsKey, tlsCa }: TlsConfig,
  readFile: (path: string) => string,
): TlsPem | undefined {
  if (tlsCert === '' && tlsKey === '') {
    if (tlsCa === '') return undefined;
    throw configError(
      'tlsCa alone is for clients: a server that uses TLS needs tlsCert and tlsKey',
    );
  }
  if (tlsCert === '' || tlsKey === '')
    throw configError('tlsCert and tlsKey go together: set both or none');
  const cert = read('tlsCert', tlsCert, readFile);
  const key = read('tlsKey', tlsKey, readFile);
  const privateKey = parsed(`tlsKey ${tlsKey} holds no private key`, () => createPrivateKey(key));
  const certificate = parsed(
    `tlsCert ${tlsCert} holds no certificate`,
    () => new X509Certificate(cert),
  );
  if (!certificate.checkPrivateKey(privateKey))
    throw configError(`tlsKey ${tlsKey} is not the key of the certificate in tlsCert ${tlsCert}`);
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

/**
 * Returns `make()`. An exception becomes the cause of a configuration error that starts with
 * `otherwise`.
 */
function parsed<T>(otherwise: string, make: () => T): T {
  try {
    return make();
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw configError(`${otherwise}: ${reason}`, cause);
  }
}

function configError(detail: string, cause?: unknown): TaosError {
  return new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, { detail, cause });
}
