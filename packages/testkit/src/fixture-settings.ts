/** The lines of taos.cfg in which a test's server differs from a user's. */

/**
 * A test's databases have the replicas and the quorum that it names, however many dnodes it starts,
 * and its users can write unless it gives them other rights.
 */
export const FIXTURE_SETTINGS = { replica: 1, quorum: 1, newUserPrivilege: 'write' } as const;

/** Removes those lines, for tests of the defaults and of the manual. An empty list writes no line. */
export const USERS_DEFAULTS = { replica: [], quorum: [], newUserPrivilege: [] } as const;

/** The settings under which the responses of TDengine 2.1 were recorded. */
export const RECORDED_SETTINGS = {
  ...USERS_DEFAULTS,
  compatibleWith: 2.1,
  restfulRowLimit: 100_000,
} as const;
