/**
 * TLS settings that can be replaced while ports are open. New connections use the new ones; open
 * connections are not affected.
 */
import type { SecureContextOptions, Server } from 'node:tls';
import type { TlsOptions, TlsPem } from './tls.ts';

/**
 * Holds the current certificate, key and certificate authorities. Its fields are getters, so pass
 * the object itself on; a spread copy would not have them.
 */
export class ReloadableTls implements TlsOptions {
  #pem: TlsPem;
  readonly #listeners = new Set<() => void>();

  constructor(pem: TlsPem) {
    this.#pem = pem;
  }

  /** The current contents as plain data, which can be sent to another thread. */
  get pem(): TlsPem {
    return this.#pem;
  }

  get cert(): string {
    return this.#pem.cert;
  }

  get key(): string {
    return this.#pem.key;
  }

  get ca(): string | undefined {
    return this.#pem.ca;
  }

  /** Installs contents that the caller has validated. */
  replace(pem: TlsPem): void {
    this.#pem = pem;
    for (const listener of this.#listeners) listener();
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/** The options of a server's secure context. */
export function secureContextOptions({ cert, key, ca }: TlsPem): SecureContextOptions {
  return { cert, key, ca, minVersion: 'TLSv1.2' };
}

/** Keeps a server's certificate current until the server emits `close`. */
export function followCertificate<S extends Server>(server: S, tls: TlsOptions): S {
  const stop = tls.onChange?.(() => server.setSecureContext(secureContextOptions(tls)));
  if (stop !== undefined) server.once('close', stop);
  return server;
}
