import { invalidOperation } from '@tdnode/common';
import type { Context } from '../context.ts';

const NOUNS = { alertTarget: 'alert target', mqttBroker: 'MQTT broker', pipeTarget: 'pipe target' };

/** Throws unless a line of this parameter in taos.cfg has the name. */
export function requireRemote(
  { config }: Context,
  parameter: keyof typeof NOUNS,
  name: string,
): void {
  const known = config.remoteNames(parameter);
  if (known.includes(name)) return;
  // A URL in the place of the name may contain a password.
  const shown = /[:@]/.test(name) ? 'of that name (a URL belongs in taos.cfg)' : name;
  throw invalidOperation(
    `unknown ${NOUNS[parameter]}`,
    `taos.cfg of the mnode leader has no ${parameter} ${shown}; it has ${known.join(', ') || 'none'}`,
  );
}
