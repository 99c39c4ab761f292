// Parses object references, sanitises untrusted file names, and decides what can be previewed.

/**
 * The object id in pasted text: a bare id, a link, or either within a sentence. null unless there
 * is exactly one.
 */
export function findObjectId(text: string): string | null {
  const found = new Set(
    [...text.toLowerCase().matchAll(/(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/g)].map(([id]) => id),
  );
  return found.size === 1 ? [...found][0]! : null;
}

export const pathOfObject = (id: string) => `/data/${id}`;

/** Characters that could disguise a name: controls and bidirectional overrides. */
const deceptiveChars = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Sanitises an untrusted name for display: one line, and nothing that hides its real extension. */
export function objectDisplayName(name: string, id: string): string {
  const clean = name.replaceAll(deceptiveChars, '').trim();
  return clean === '' ? `object ${id.slice(0, 8)}` : clean;
}

/** Such as '.tar.gz', with the few characters before it that often tell versions apart. */
const nameEndChars = 12;

/** The start of a name, which may be cut short, and its end, which must stay visible. */
export function splitName(name: string): [start: string, end: string] {
  const chars = Array.from(name);
  const at = chars.length > 2 * nameEndChars ? -nameEndChars : 0;
  return [chars.slice(0, at).join(''), chars.slice(at).join('')];
}

export function objectFileName(name: string, id: string): string {
  const clean = name
    .replaceAll(deceptiveChars, '')
    .replaceAll(/[/\\:*?"<>|]/g, '_')
    .trim()
    .replace(/^\.+/, '');
  return clean === '' ? `lull-${id.slice(0, 12)}` : clean;
}

const imageBytesMax = 8 * 1024 * 1024;
const textBytesMax = 1024 * 1024;
/** The preview is truncated to this; the saved file is complete. */
export const previewCharactersMax = 20_000;

/**
 * How a file can be previewed: images only in an image element and text only as text, where nothing
 * in them can run.
 */
export function previewKind(type: string, size: number): 'image' | 'text' | null {
  if (/^image\/(png|jpeg|gif|webp|avif|bmp|svg\+xml)$/.test(type))
    return size <= imageBytesMax ? 'image' : null;
  if (/^text\/|^application\/(json|xml|javascript|x-ndjson)$/.test(type))
    return size <= textBytesMax ? 'text' : null;
  return null;
}
