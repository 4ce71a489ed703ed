import { readFileSync } from 'node:fs';
import {
  ErrorCode,
  errorMessageOf,
  TaosError,
  type Clock,
  type Config,
  type Logger,
  type Timer,
} from '@tdnode/common';
import {
  replacementProblem,
  validitiesOf,
  type CertificateValidity,
} from './certificate-checks.ts';
import { ReloadableTls, secureContextOptions } from './reloadable-tls.ts';
import { loadTls, type TlsConfig, type TlsPem } from './tls.ts';

const POLL_MS = 2000;
const DAY_MS = 86_400_000;
/** Warnings begin this long before the expiry, but not before the last quarter of a short validity period. */
const WARNING_MS = 30 * DAY_MS;
const WARNING_SHARE = 1 / 4;

type CertificateConfig = TlsConfig & Pick<Config, 'fqdn'>;

/**
 * Keeps a server's TLS settings in sync with the files that taos.cfg names, and warns before a
 * certificate expires. The files are polled and compared by content, which also detects renames and
 * swapped symbolic links (Kubernetes secrets).
 */
export class CertificateFiles {
  /** Undefined if TLS is off. */
  readonly tls: ReloadableTls | undefined;
  readonly #config: CertificateConfig;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #timer: Timer | undefined;
  #validities: readonly CertificateValidity[] = [];
  #lastFailure = '';
  /** When each expiry message was last logged. */
  readonly #warnedAt = new Map<string, number>();

  /** Loads the files and starts to watch them; throws TaosError if they are unusable. */
  constructor(config: CertificateConfig, clock: Clock, logger: Logger) {
    this.#config = config;
    this.#clock = clock;
    this.#logger = logger;
    const pem = this.#read();
    if (pem === undefined) return;
    this.#validities = this.#validate(pem);
    this.tls = new ReloadableTls(pem);
    this.#warnOfExpiry();
    this.#timer = clock.every(POLL_MS, () => this.poll());
  }

  /** The validity periods of the certificates in use; empty if TLS is off. */
  get validities(): readonly CertificateValidity[] {
    return this.#validities;
  }

  /** Handles SIGHUP: reads the files now and logs the outcome, even if nothing has changed. */
  reload(): void {
    this.#lastFailure = '';
    const outcome = this.tls === undefined ? 'TLS is off' : this.poll();
    this.#logger.info('UTL', `certificate reload requested: ${outcome}`);
  }

  /**
   * Installs changed files. Unusable ones leave the current certificates in place, and each new
   * failure is logged once.
   */
  poll(): 'reloaded' | 'unchanged' | 'failed' {
    try {
      const isChanged = this.#install();
      this.#lastFailure = '';
      return isChanged ? 'reloaded' : 'unchanged';
    } catch (error) {
      const failure = errorMessageOf(error);
      if (failure !== this.#lastFailure)
        this.#logger.error(
          'UTL',
          `TLS certificates not reloaded, the previous ones stay in use: ${failure}`,
        );
      this.#lastFailure = failure;
      return 'failed';
    } finally {
      this.#warnOfExpiry();
    }
  }

  /** Stops watching. */
  close(): void {
    this.#timer?.cancel();
  }

  #read(): TlsPem | undefined {
    return loadTls(this.#config, (file) => readFileSync(file, 'utf8'));
  }

  #install(): boolean {
    const { tls } = this;
    const next = this.#read();
    if (tls === undefined || next === undefined) return false;
    if (next.cert === tls.cert && next.key === tls.key && next.ca === tls.ca) return false;
    const { tlsCert, fqdn } = this.#config;
    const validities = this.#validate(next);
    const problem = replacementProblem(tls.pem, next, fqdn, this.#clock.now());
    if (problem !== undefined)
      throw new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, {
        detail: `tlsCert ${tlsCert} ${problem}`,
      });
    tls.replace(next);
    this.#validities = validities;
    this.#warnedAt.clear();
    this.#logger.info('UTL', `TLS certificates reloaded from ${tlsCert}`);
    return true;
  }

  /** Builds a trial secure context, so that no port can fail on these files later. */
  #validate(pem: TlsPem): CertificateValidity[] {
    try {
      // Loaded lazily, because threads that import this package only for its codecs do not need
      // TLS.
      process.getBuiltinModule('node:tls').createSecureContext(secureContextOptions(pem));
      return validitiesOf(pem);
    } catch (cause) {
      const { tlsCert, tlsCa } = this.#config;
      const files = tlsCa === '' ? `tlsCert ${tlsCert}` : `tlsCert ${tlsCert} or tlsCa ${tlsCa}`;
      const detail = `${files} holds an unusable certificate: ${errorMessageOf(cause)}`;
      throw new TaosError(ErrorCode.COM_INVALID_CFG_MSG, undefined, { detail, cause });
    }
  }

  #warnOfExpiry(): void {
    const now = this.#clock.now();
    for (const { parameter, notBefore, notAfter } of this.#validities) {
      if (notAfter - now > Math.min(WARNING_MS, (notAfter - notBefore) * WARNING_SHARE)) continue;
      const isExpired = now > notAfter;
      const text = `the certificate in ${parameter} ${this.#config[parameter]} ${isExpired ? 'expired' : 'expires'} at ${new Date(notAfter).toISOString()}; replace the file, no restart is needed`;
      if (now - (this.#warnedAt.get(text) ?? -Infinity) < DAY_MS) continue;
      this.#warnedAt.set(text, now);
      this.#logger[isExpired ? 'error' : 'warn']('UTL', text);
    }
  }
}
