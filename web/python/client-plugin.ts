/// <reference types="node" />
// Generates public/lull.py, which the site serves, and which scripts import straight from a checkout.
import { writeFile } from 'node:fs/promises';
import type { Plugin } from 'vite';
import { amalgamate } from './amalgamate.ts';

export const pythonClient = (): Plugin => ({
  name: 'lull:python-client',
  apply: (_, { mode }) => mode !== 'test',
  configResolved: ({ publicDir }) => writeFile(`${publicDir}/lull.py`, amalgamate('lull')),
});
