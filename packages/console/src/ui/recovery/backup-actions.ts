/** The dialogs that start backups, verifications and restores. Each runs as a job, so none waits for its end. */
import type { TimeZone } from '@tdnode/common';
import { quoteName, quoteText } from '../../model/quote.ts';
import { freeName, renameSql, restoreSql } from '../../model/restore.ts';
import type { Row } from '../../model/table.ts';
import { timeCell } from '../../model/time-text.ts';
import type { Words } from '../../words/en.ts';
import type { Action, Field } from '../action.tsx';

/** What the dialogs need of the page. */
export interface BackupContext {
  readonly words: Words;
  readonly zone: TimeZone;
  /** The databases that exist. */
  readonly databases: readonly string[];
}

/** Backs up the whole cluster, or one database. */
export function backUp({ words: { backups, people }, databases }: BackupContext): Action {
  return {
    title: backups.backUp,
    help: backups.backUpHelp,
    fields: [
      {
        name: 'db',
        label: people.database,
        choices: ['', ...databases],
        labels: { '': backups.everything, ...Object.fromEntries(databases.map((db) => [db, db])) },
      },
    ],
    sql: ({ db }) => [`backup ${db === '' ? 'cluster' : `database ${quoteName(db!)}`} async`],
  };
}

/** Verifies all databases that were backed up under the id of this row of `show backups`. */
export function verify({ words: { backups } }: BackupContext, { id }: Row): Action {
  return {
    title: backups.verifyTitle(String(id)),
    help: backups.verifyHelp,
    sql: () => [`verify backup ${quoteText(String(id))} async`],
  };
}

function optionFields({ words: { backups }, zone }: BackupContext): Field[] {
  return [
    { name: 'until', label: backups.until(zone.name), isOptional: true },
    { name: 'keep', label: backups.keep, isOptional: true },
  ];
}

function grantsField({ words: { backups } }: BackupContext): Field {
  const labels = { '': backups.withoutGrants, copy: backups.withGrants };
  return { name: 'grants', label: backups.grants, choices: ['', 'copy'], labels };
}

function restoreHelp({ words: { backups }, zone }: BackupContext, backup: Row): string {
  return backups.restoreHelp(timeCell(backup['taken_time'], zone));
}

/** Proposes the database's own name if that is free. */
export function restoreDatabase(context: BackupContext, backup: Row): Action {
  const { backups } = context.words;
  const db = String(backup['db_name']);
  return {
    title: backups.restoreTitle(db),
    help: `${restoreHelp(context, backup)} ${backups.renameHelp}`,
    fields: [
      { name: 'into', label: backups.newName, value: freeName(db, context.databases) },
      grantsField(context),
      ...optionFields(context),
    ],
    sql: (values) => [
      restoreSql(
        `database ${renameSql([db], [values['into']!.trim()])}`,
        String(backup['id']),
        values,
      ),
    ],
  };
}

/** Restores one table or supertable under its name, by default into a new database. */
export function restoreTable(context: BackupContext, backup: Row): Action {
  const { backups, recovery } = context.words;
  const db = String(backup['db_name']);
  return {
    title: backups.restoreTableTitle(db),
    help: restoreHelp(context, backup),
    fields: [
      {
        name: 'kind',
        label: recovery.kind,
        choices: ['table', 'stable'],
        labels: recovery.kinds,
        value: 'table',
      },
      { name: 'name', label: recovery.name },
      { name: 'into', label: backups.into, value: freeName(db, context.databases) },
      grantsField(context),
      ...optionFields(context),
    ],
    sql: ({ kind, name = '', into = '', ...options }) => {
      const names = renameSql([db, name.trim()], [into.trim(), name.trim()]);
      return [restoreSql(`${kind} ${names}`, String(backup['id']), options)];
    },
  };
}

/**
 * Offers cluster backups, given newest first, each with its time and databases. It proposes the
 * newest with more than `log`, because a new cluster may have backed itself up already.
 */
export function restoreCluster(context: BackupContext, rows: readonly Row[]): Action {
  const { backups } = context.words;
  const labels = new Map<string, string>();
  for (const row of rows) {
    const id = String(row['id']);
    const start = labels.get(id) ?? timeCell(row['taken_time'], context.zone);
    labels.set(id, `${start} · ${row['db_name']}`);
  }
  const proposed = rows.find((row) => row['db_name'] !== 'log') ?? rows[0]!;
  return {
    title: backups.restoreCluster,
    help: backups.restoreClusterHelp,
    fields: [
      {
        name: 'backup',
        label: backups.backup,
        choices: [...labels.keys()],
        labels: Object.fromEntries(labels),
        value: String(proposed['id']),
      },
      ...optionFields(context),
    ],
    sql: (values) => [restoreSql('cluster', values['backup']!, values)],
    isDangerous: true,
  };
}
