/** Opens the listeners of third-party protocols that taos.cfg configures. */
import type { Config } from '@tdnode/common';
import type { Protocols } from '@tdnode/protocols';
import { StartupError, reasonOf } from '../startup-error.ts';

/** Opens the ports without authentication that taos.cfg names; throws StartupError. */
export async function openPorts(protocols: Protocols, config: Config): Promise<void> {
  const { openPortsHost: host, statsdPort: statsd, opentsdbTelnetPort: telnet } = config;
  try {
    await protocols.listen({ host, statsd, telnet });
  } catch (error) {
    throw new StartupError(`statsdPort or opentsdbTelnetPort cannot be opened: ${reasonOf(error)}`);
  }
}
