export { startCluster } from './cluster.ts';
export { configText } from './config-text.ts';
export { PortOffset, isListening, reservePorts, reservePortsAt, type PortBlock } from './ports.ts';
export { start } from './start.ts';
export { PortTakenError, TaosdProcess, ownProgram } from './taosd-process.ts';
export type { LocalDnode, LocalServer, Settings, StartOptions } from './types.ts';
