// Builds the Python wheel into the site: the client, and the command line with all its dependencies.
import { defineConfig } from 'vite';
import { recordPackages } from './bundled-packages.ts';
import { withoutNpmFeatures } from './npm-features-plugin.ts';
import { pythonTerminal } from './python-client-plugin.ts';
import { pythonWheel } from './python-wheel.ts';
import terminal from './terminal.config.ts';
import { thirdPartyNotices } from './third-party-notices.ts';

const { rollupOptions } = terminal.build!;
const { main, thread, 'reduce-thread': reduce } = rollupOptions!.input as Record<string, string>;

export default defineConfig({
  ...terminal,
  plugins: [
    withoutNpmFeatures(),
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
      input: { main: main!, thread: thread!, 'reduce-thread': reduce! },
    },
  },
});
