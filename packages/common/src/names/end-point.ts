const PORT_MAX = 65_535;

/** The REST port of a dnode is its `serverPort` plus this offset. */
export const REST_OFFSET = 11;

/** The parts of `host[:port]`. */
export interface EndPointParts {
  readonly host: string;
  readonly port: number | undefined;
}

/**
 * Splits the end point of a dnode. Undefined unless it is a host name or an IPv4 address, with a
 * valid port or none.
 */
export function splitEndPoint(text: string): EndPointParts | undefined {
  const [, host, digits] = /^([\w.-]+)(?::(\d+))?$/.exec(text) ?? [];
  if (host === undefined) return undefined;
  if (digits === undefined) return { host, port: undefined };
  const port = Number(digits);
  return port > 0 && port <= PORT_MAX ? { host, port } : undefined;
}

/** Returns the REST address of the dnode with this end point, which must have a port. */
export function restAddress(endPoint: string): { readonly host: string; readonly port: number } {
  const colon = endPoint.lastIndexOf(':');
  return { host: endPoint.slice(0, colon), port: Number(endPoint.slice(colon + 1)) + REST_OFFSET };
}
