// Settings that a package makes for itself only in Node, and otherwise expects from its user.
import type { Plugin } from './plugin.ts';

const edits: readonly (readonly [file: RegExp, edit: (code: string, id: string) => string])[] = [
  [
    /[\\/]pdfjs-dist[\\/].*[\\/]pdf(?:\.min)?\.mjs$/,
    (code, id) => `${code}
import { GlobalWorkerOptions as lull$options } from ${JSON.stringify(id)};
lull$options.workerSrc ||= './pdf.worker.mjs';`,
  ],
  // SheetJS would silently return a Uint8Array where a Buffer was asked for.
  [
    /[\\/]xlsx[\\/]xlsx\.m?js$/,
    (code) => code.replace(/^var has_buf = .*$/m, 'var has_buf = true;'),
  ],
];

export const packageDefaultsPlugin: Plugin = {
  name: 'lull:package-defaults',
  transform(code, id) {
    const [, edit] = edits.find(([file]) => file.test(id)) ?? [];
    return edit && { code: edit(code, id), map: null };
  },
};
