const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Decodes a UTF-8 name or value. It keeps a leading U+FEFF, which a default `TextDecoder` drops as
 * a byte order mark.
 */
export function exactText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
