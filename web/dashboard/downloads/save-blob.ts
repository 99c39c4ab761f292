/**
 * Downloads a blob. The URL is revoked later, because some browsers start reading after the click
 * has returned.
 */
export function save(blob: Blob, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(blob);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
