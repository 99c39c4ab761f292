/// <reference types="node" />
// Generates the Python client as one file: public/lull.py, which the site serves, and which scripts
// also import straight from a checkout.
import { writeFile } from 'node:fs/promises';
import type { Plugin } from 'vite';
import { amalgamate } from './amalgamate.ts';

export const pythonClient = (): Plugin => ({
  name: 'lull:python-client',
  apply: (_, { mode }) => mode !== 'test',
  configResolved: ({ publicDir }) => writeFile(`${publicDir}/lull.py`, amalgamate('lull')),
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
