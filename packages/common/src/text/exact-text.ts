/** UTF-8 that is a name or a value, not the beginning of a file. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Keeps a leading U+FEFF, which a default `TextDecoder` drops. */
export function exactText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
