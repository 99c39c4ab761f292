// Builds the Python wheel into the site: the client, and the command line with all its
// dependencies. In the mode `hosting`, which web/dev/wheels uses, that includes the server and the
// store.
import { defineConfig } from 'vite';
import { recordPackages } from './bundled-packages.ts';
import { withoutNpmFeatures } from './npm-features-plugin.ts';
import { pythonTerminal } from './python-client-plugin.ts';
import { pythonWheel } from './python-wheel.ts';
import terminal from './terminal.config.ts';
import { thirdPartyNotices } from './third-party-notices.ts';

const { rollupOptions } = terminal.build!;
const entries = rollupOptions!.input as Record<string, string>;

export default defineConfig(({ mode }) => {
  const canHost = mode === 'hosting';
  const names = ['main', 'thread', 'reduce-thread', ...(canHost ? ['store'] : [])];
  return {
    ...terminal,
    plugins: [
      withoutNpmFeatures(canHost),
      pythonTerminal(),
      recordPackages(),
      thirdPartyNotices(),
      pythonWheel(),
    ],
    ssr: { noExternal: true },
    build: {
      ...terminal.build,
      outDir: 'dist/site',
      emptyOutDir: false,
      rollupOptions: {
        ...rollupOptions,
        input: Object.fromEntries(names.map((name) => [name, entries[name]!])),
      },
    },
  };
});
