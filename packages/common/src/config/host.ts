/** Host-specific defaults for parameters that taos.cfg omits. */
import { hostname } from 'node:os';

/** Defaults that depend on the host. */
export interface HostDefaults {
  readonly fqdn: string;
  /** IANA name. */
  readonly timezone: string;
  /** For example `C.UTF-8`. */
  readonly locale: string;
}

/** Reads the host name, time zone and locale from the operating system. */
export function readHostDefaults(): HostDefaults {
  const env = process.env;
  const locale = env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || 'C.UTF-8';
  return {
    fqdn: hostname(),
    /** Lazy, because it makes the runtime load its calendar data. */
    get timezone() {
      return Intl.DateTimeFormat().resolvedOptions().timeZone || 'UTC';
    },
    locale,
  };
}
