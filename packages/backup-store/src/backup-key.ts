/** Reads the key that encrypts backups. No message quotes it, nor the file's name, which may be the key by mistake. */
import { createSecretKey, type KeyObject } from 'node:crypto';
import fs from 'node:fs/promises';
import { TextEncodingError, decodeText, systemCodeOf } from '@tdnode/common';
import { invalidSetting } from './object-store.ts';

const MAX_FILE_BYTES = 4096;

/**
 * Returns the key in `file` or, if that is empty, in `variable`; undefined if neither is set. An
 * empty variable is refused, since a failed substitution must not turn encryption off.
 */
export async function readBackupKey(
  file: string,
  variable: string | undefined,
): Promise<KeyObject | undefined> {
  if (file !== '') return parseKey(await readKeyFile(file), 'the file of backupKeyFile');
  return variable === undefined ? undefined : parseKey(variable, 'TAOS_BACKUP_KEY');
}

function parseKey(text: string, source: string): KeyObject {
  const key = text.trim();
  if (/^[\da-f]{64}$/i.test(key)) return createSecretKey(key, 'hex');
  if (/^[\w+/-]{43}=?$/.test(key)) return createSecretKey(key, 'base64');
  throw notAKey(
    source,
    key === '' ? 'is empty' : `has ${key.length} characters that are not a key`,
  );
}

async function readKeyFile(file: string): Promise<string> {
  try {
    const stats = await fs.stat(file);
    if (stats.isFile() && stats.size <= MAX_FILE_BYTES) return decodeText(await fs.readFile(file));
  } catch (error) {
    const code = systemCodeOf(error);
    if (code !== undefined)
      throw invalidSetting(`the file of backupKeyFile cannot be read: ${code}`);
    if (!(error instanceof TextEncodingError)) throw error;
  }
  throw notAKey('the file of backupKeyFile', 'is not a short text file');
}

function notAKey(source: string, what: string): Error {
  return invalidSetting(
    `${source} ${what}; a backup key is 32 bytes in hex or base64, as from "openssl rand -hex 32"`,
  );
}
