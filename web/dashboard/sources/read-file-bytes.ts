/** @throws Error with a user-facing message */
export async function readFileBytes(
  file: File,
  from = 0,
  to = file.size,
): Promise<Uint8Array<ArrayBuffer>> {
  try {
    return new Uint8Array(await file.slice(from, to).arrayBuffer());
  } catch {
    throw new Error(
      `${file.name} cannot be read: it was moved or changed since it was chosen, or it is too large for this browser.`,
    );
  }
}
