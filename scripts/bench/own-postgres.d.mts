/** See own-postgres.mjs. */
export function startPostgres(port: number): Promise<() => Promise<void>>;
