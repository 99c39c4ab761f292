// Records which packages end up in a build's output, the nested builds of workers and scripts
// included.
import type { Plugin } from 'vite';

/** The folders of the packages. Shared by all builds of this process. */
export const bundledPackages = new Set<string>();

export const recordPackages = (): Plugin => ({
  name: 'lull:record-packages',
  renderChunk(_code, { moduleIds }) {
    for (const id of moduleIds) {
      const [folder] =
        /^[^\0].*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id.replaceAll('\\', '/')) ?? [];
      if (folder !== undefined) bundledPackages.add(folder);
    }
  },
});
