/// <reference types="node" />
// Generates the Python client that the site serves: a wheel, and public/lull.py, which scripts also
// import straight from a checkout.
import { writeFile } from 'node:fs/promises';
import type { Plugin } from 'vite';
import { amalgamate } from './amalgamate.ts';
import { clientWheel } from './python-wheel.ts';

export const pythonClient = (): Plugin => ({
  name: 'lull:python-client',
  apply: (_, { mode }) => mode !== 'test',
  configResolved: ({ publicDir }) => writeFile(`${publicDir}/lull.py`, amalgamate('lull')),
  generateBundle() {
    this.emitFile({ type: 'asset', ...clientWheel() });
  },
});

const terminalId = 'virtual:lull-terminal';

/** The script that the command line runs in the user's own Python. */
export const pythonTerminal = (): Plugin => ({
  name: 'lull:python-terminal',
  resolveId: (id) => (id === terminalId ? `\0${id}` : undefined),
  load: (id) =>
    id === `\0${terminalId}`
      ? `export const source = ${JSON.stringify(amalgamate('lull_terminal'))};`
      : undefined,
});
