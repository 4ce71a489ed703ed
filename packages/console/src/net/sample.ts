import { quoteName } from '../model/quote.ts';
import { sampleInserts, sampleSchema } from '../model/sample.ts';
import { errorMessageOf } from './server-error.ts';
import type { Session } from './session.ts';
import { runSql } from './sql.ts';

/** Creates and fills a new database. If filling it fails, it is dropped, so that the user can try again. */
export async function loadSample(session: Session, db: string): Promise<void> {
  const run = (sql: string): Promise<unknown> => runSql(session, sql, { dialect: 2 });
  const [createDatabase, ...createTables] = sampleSchema(db);
  await run(createDatabase);
  try {
    for (const sql of createTables) await run(sql);
    for (const sql of sampleInserts(db, Date.now(), session.zone)) await run(sql);
  } catch (error) {
    const drop = `drop database ${quoteName(db)}`;
    const [cleanup] = await Promise.allSettled([run(drop)]);
    if (cleanup.status === 'fulfilled') throw error;
    throw new Error(`${errorMessageOf(error)}; ${drop}: ${errorMessageOf(cleanup.reason)}`, {
      cause: error,
    });
  }
}
