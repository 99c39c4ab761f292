// Compiled code carries the TypeScript that it was made from in a last line, as an inline source
// map. Anybody can attach any text, so only `writtenSourceOf` may present it as the code's source.
import { base64Of } from '../../values/base64.ts';

const prefix = '\n//# sourceMappingURL=data:application/json;charset=utf-8;base64,';

export function attachSource(javascript: string, source: string): string {
  const map = {
    version: 3,
    sources: ['code.ts'],
    sourcesContent: [source],
    names: [],
    // Each line maps to itself.
    mappings: `AAAA${';AACA'.repeat(source.split('\n').length - 1)}`,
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

/** Returns the text that the code claims as its source, if there is any. */
export function attachedSourceOf(code: string): string | undefined {
  const base64 = code.slice(withoutSourceMap(code).length + prefix.length);
  try {
    const json = new TextDecoder().decode(Uint8Array.from(atob(base64), (c) => c.charCodeAt(0)));
    const source: unknown = JSON.parse(json).sourcesContent[0];
    return typeof source === 'string' ? source : undefined;
  } catch {
    return undefined;
  }
}
