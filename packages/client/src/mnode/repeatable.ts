const REPEATABLE = [
  /^\s*(?:show|describe|desc|use)\b/i,
  /^\s*(?:create|drop)\s+\w+\s+if\s+(?:not\s+)?exists\b/i,
  // These set absolute values, so repeating them changes nothing.
  /^\s*alter\s+(?:user|database|cluster)\b/i,
];
/** A second rename would fail, or rename another database that has taken the name. */
const RENAME = /\brename\b/i;

/**
 * Whether an mnode statement is idempotent, so that it may be resent when its outcome is unknown.
 * Only the leading words are examined, so some idempotent statements are not recognized.
 */
export function isRepeatable(sql: string): boolean {
  return REPEATABLE.some((pattern) => pattern.test(sql)) && !RENAME.test(sql);
}
