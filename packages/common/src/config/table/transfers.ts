/** Parameters of sources and pipes. Any dnode may run one, so they should be equal on all dnodes. */
import { int32, text } from './row.ts';

/** The rows of the parameter table for sources and pipes. */
export const transferParameters = {
  mqttBroker: text(
    '',
    4096,
    'server secret',
    'The brokers of `create source`, one per line: `mqttBroker <name> mqtt[s]://[user:password@]host[:port] [version=<3.1.1 or 5>] [ca=<file>] [cert=<file> key=<file>]`. Set it on every dnode.',
  ),
  pipeTarget: text(
    '',
    4096,
    'server secret',
    'The clusters of `create pipe`, one per line: `pipeTarget <name> http[s]://host:6041[,<more URLs of that cluster>] token=<token> [ca=<file>]`. Set it on every dnode.',
  ),
  pipeCheckInterval: int32(
    60,
    0,
    31_536_000,
    'server strict',
    'The pause between two background checks of a pipe that this dnode runs. 0 turns them off.',
    's',
  ),
} as const;
