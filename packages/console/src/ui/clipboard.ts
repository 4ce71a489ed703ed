/**
 * Copies text, and returns whether the browser allowed it. It avoids `navigator.clipboard`, which
 * is missing on plain HTTP from another host.
 */
export function copyText(text: string): boolean {
  const listen = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', listen);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', listen);
  return isCopied;
}
