// Serves the Python client as /lull.py in development, and writes it in a build.
import type { Plugin } from 'vite';
import { amalgamate } from './amalgamate.ts';

export const pythonClient = (): Plugin => ({
  name: 'lull:python-client',
  configureServer(server) {
    server.middlewares.use('/lull.py', (_, response) => response.end(amalgamate('lull')));
  },
  generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'lull.py', source: amalgamate('lull') });
  },
});
