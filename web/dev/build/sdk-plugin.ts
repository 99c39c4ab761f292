/// <reference types="node" />
// A Vite plugin that serves the files for other sites in development, and emits them in a build.
// Their names have no hash, because those sites import them.
import type { Plugin } from 'vite';
import { buildVersion } from './build-version.ts';
import { sdkTypes } from './bundle-declarations.ts';
import { bundledModule } from './bundled-module.ts';
import { sdkExamples } from './sdk-examples.ts';
import { taskMembers } from './task-members.ts';

const virtualModules: Readonly<Record<string, () => string>> = {
  'virtual:build-version': () => `export const buildVersion = ${JSON.stringify(buildVersion())};`,
  'virtual:task-members': () => `export const taskMembers = ${JSON.stringify(taskMembers())};`,
  'virtual:sdk-examples': () => `export const sdkExamples = ${JSON.stringify(sdkExamples())};`,
};

const files: Readonly<Record<string, (mode: string) => Promise<string>>> = {
  '/sdk.js': (mode) => sdkScript(mode),
  '/sdk.d.ts': () => sdkTypes(),
  '/progress.js': (mode) =>
    bundledModule(new URL('../../client/sdk/remote/progress-element.ts', import.meta.url), mode, {
      moduleSideEffects: false,
    }),
};

export function sdkFiles(): Plugin {
  let mode = 'production';
  return {
    name: 'lull:sdk-files',
    configResolved(config) {
      mode = config.mode;
    },
    // Virtual modules keep the editor's help for `task` in sync with the types, and the site's
    // examples with the tested ones.
    resolveId: (id) => (id in virtualModules ? `\0${id}` : undefined),
    load: (id) => virtualModules[id.slice(1)]?.(),
    configureServer(server) {
      server.middlewares.use((request, response, next) => {
        const path = (request.url ?? '').split('?', 1)[0]!;
        if (path === '/embed') request.url = '/embed.html';
        if (!Object.hasOwn(files, path)) return next();
        files[path]!(mode).then((text) => {
          response.setHeader(
            'Content-Type',
            path.endsWith('.js') ? 'text/javascript' : 'application/typescript',
          );
          response.setHeader('Access-Control-Allow-Origin', '*');
          response.end(text);
        }, next);
      });
    },
    async generateBundle() {
      await Promise.all(
        Object.entries(files).map(async ([path, make]) =>
          this.emitFile({ type: 'asset', fileName: path.slice(1), source: await make(mode) }),
        ),
      );
    },
  };
}

/** /sdk.js. */
export const sdkScript = (mode?: string): Promise<string> =>
  bundledModule(new URL('../../client/sdk/remote/sdk.ts', import.meta.url), mode);
