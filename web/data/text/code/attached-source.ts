// Compiled code carries the files that it was made from in a last line, as an inline source map.
// Anybody can attach any text, so only lazy-compiler.ts may confirm it as the code's source.
import { base64Of, bytesOfBase64 } from '../../values/base64.ts';

const prefix = '\n//# sourceMappingURL=data:application/json;charset=utf-8;base64,';

export interface ModuleFile {
  /** Includes any folders: 'lib/stats.js'. */
  readonly path: string;
  readonly text: string;
}

/** Each line maps to itself. */
export const attachSource = (javascript: string, text: string): string =>
  attachMap(javascript, [{ path: 'code.ts', text }], {
    mappings: `AAAA${';AACA'.repeat(text.split('\n').length - 1)}`,
  });

export function attachMap(
  javascript: string,
  files: readonly ModuleFile[],
  fields: { readonly mappings: string; readonly [extension: `x_${string}`]: unknown },
): string {
  const map = {
    version: 3,
    sources: files.map(({ path }) => path),
    sourcesContent: files.map(({ text }) => text),
    names: [],
    ...fields,
  };
  return javascript + prefix + base64Of(new TextEncoder().encode(JSON.stringify(map)));
}

/**
 * Returns a module without its inline source map. The map's characters can end no comment, string
 * or template, so in any module that runs at all, the line is a comment.
 */
export function withoutSourceMap(code: string): string {
  const at = code.lastIndexOf(prefix);
  return at < 0 || /[^\w+/=]/.test(code.slice(at + prefix.length)) ? code : code.slice(0, at);
}

/** Returns undefined if the code has no source map that can be read. */
export function attachedMapOf(code: string): { readonly sourcesContent?: unknown[] } | undefined {
  const base64 = code.slice(withoutSourceMap(code).length + prefix.length);
  try {
    const json = new TextDecoder().decode(bytesOfBase64(base64));
    return JSON.parse(json) as object;
  } catch {
    return undefined;
  }
}
