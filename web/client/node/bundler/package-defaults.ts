// Settings that a package makes for itself only in Node, and otherwise expects from its user.
import type { Plugin } from 'rolldown';

export const packageDefaultsPlugin: Plugin = {
  name: 'lull:package-defaults',
  transform: {
    filter: { id: /[\\/]pdfjs-dist[\\/].*[\\/]pdf(?:\.min)?\.mjs$/ },
    handler: (code, id) => ({
      code: `${code}
import { GlobalWorkerOptions as lull$options } from ${JSON.stringify(id)};
lull$options.workerSrc ||= './pdf.worker.mjs';`,
      map: null,
    }),
  },
};
