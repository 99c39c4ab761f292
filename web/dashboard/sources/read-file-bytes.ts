const partBytes = 8 * 2 ** 20;

const unreadable = ({ name }: File) =>
  new Error(
    `${name} cannot be read: it was moved or changed since it was chosen, or it is too large for this browser.`,
  );

/** @throws Error with a user-facing message */
export async function readFileBytes(
  file: File,
  from = 0,
  to = file.size,
): Promise<Uint8Array<ArrayBuffer>> {
  try {
    return new Uint8Array(await file.slice(from, to).arrayBuffer());
  } catch {
    throw unreadable(file);
  }
}

/**
 * `onPart` gets the size of each part that has been read, and may throw to stop the reading.
 * @throws Error with a user-facing message
 */
export async function readFileInParts(
  file: File,
  onPart: (bytes: number) => void,
): Promise<Uint8Array> {
  const whole = allocate(file);
  for (let at = 0; at < file.size; at += partBytes) {
    const part = await readFileBytes(file, at, at + partBytes);
    whole.set(part, at);
    onPart(part.length);
  }
  return whole;
}

function allocate(file: File): Uint8Array {
  try {
    return new Uint8Array(file.size);
  } catch {
    throw unreadable(file);
  }
}
