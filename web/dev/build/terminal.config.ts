import { fileURLToPath } from 'node:url';
import { defineConfig, type Plugin } from 'vite';
import manifest from '../../../package.json' with { type: 'json' };
import { recordPackages } from './bundled-packages.ts';
import { nodeTypes } from './bundle-declarations.ts';
import { thirdPartyNotices } from './third-party-notices.ts';
import { pythonTerminal } from './python-client-plugin.ts';

const inNode = (path: string) =>
  fileURLToPath(new URL(`../../client/node/${path}`, import.meta.url));

const entryTypes = (): Plugin => ({
  name: 'lull:entry-types',
  async generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'index.d.ts', source: await nodeTypes() });
  },
});

// These three are bundled, so that importing the entry loads no other package.
const external = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }).filter(
  (name) => !['valibot', '@noble/hashes', '@noble/ciphers'].includes(name),
);

// Builds the command line and the package's Node entry point. Dependencies stay external;
// development dependencies are bundled.
export default defineConfig({
  root: fileURLToPath(new URL('../../..', import.meta.url)),
  publicDir: false,
  plugins: [pythonTerminal(), entryTypes(), recordPackages(), thirdPartyNotices()],
  ssr: { noExternal: true, external },
  build: {
    ssr: true,
    outDir: 'dist/terminal',
    emptyOutDir: true,
    target: 'node20',
    minify: false,
    rollupOptions: {
      input: {
        main: 'web/terminal/main.ts',
        'print-version': 'web/terminal/print-version.ts',
        index: inNode('index.ts'),
        store: inNode('store/store-main.ts'),
        thread: inNode('peer/thread.ts'),
        'reduce-thread': inNode('reduce-thread.ts'),
      },
      transform: {
        inject: {
          RTCPeerConnection: [inNode('shims/webrtc.ts'), 'RTCPeerConnection'],
          RTCSessionDescription: [inNode('shims/webrtc.ts'), 'RTCSessionDescription'],
          WebSocket: [inNode('shims/web-socket.ts'), 'WebSocket'],
          ImageData: [inNode('shims/image-data.ts'), 'ImageData'],
        },
      },
      output: { entryFileNames: '[name].js', chunkFileNames: '[name]-[hash].js' },
    },
  },
});
