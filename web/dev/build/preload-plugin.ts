/// <reference types="node" />
// Vite plugin that adds preload links for what every page requests at start-up. With a distant
// server this saves a round trip or two.
import type { Plugin } from 'vite';

/** web/adapters/server/site-config.ts reads these. */
const documents = ['/config.json', '/boot.xml'];

/**
 * @param libraries npm packages that the page imports at run time; each must have a chunk of its
 * own
 */
export function preload(libraries: readonly string[]): Plugin {
  return {
    name: 'lull:preload',
    apply: 'build',
    transformIndexHtml: {
      order: 'post',
      handler(_html, { bundle = {} }) {
        const chunks = libraries.map((library) => {
          const found = Object.values(bundle).find(
            (output) =>
              output.type === 'chunk' &&
              output.isDynamicEntry &&
              output.moduleIds.some((id) => id.includes(`/node_modules/${library}/`)),
          );
          if (found === undefined)
            throw new Error(
              `Cannot preload ${library}: no dynamically imported chunk contains it.`,
            );
          return `/${found.fileName}`;
        });
        const link = (attrs: Record<string, string | boolean>) => ({
          tag: 'link',
          attrs: { ...attrs, crossorigin: true },
          injectTo: 'head' as const,
        });
        return [
          // Low, because the first page is drawn without them.
          ...chunks.map((href) => link({ rel: 'modulepreload', fetchpriority: 'low', href })),
          ...documents.map((href) => link({ rel: 'preload', as: 'fetch', href })),
        ];
      },
    },
  };
}
