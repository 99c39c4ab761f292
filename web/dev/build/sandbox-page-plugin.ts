/// <reference types="node" />
// Vite plugin that builds /sandbox.html: one inline script, and a content security policy that
// allows only that script and its blobs.
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'vite';
import { isolationHeaders } from '../../../signaling/http/security-headers.ts';
import { recordPackages } from './bundled-packages.ts';

const runtimeId = 'virtual:task-runtime';
const runtimeEntry = fileURLToPath(
  new URL('../../../worker/sandbox/task-runtime.ts', import.meta.url),
);
const frameEntry = fileURLToPath(
  new URL('../../../worker/sandbox/frame-relay.ts', import.meta.url),
);

/** Serves the page during development and writes it in a build. */
export function sandboxPage(): Plugin {
  let mode = 'production';
  return {
    name: 'lull:sandbox-page',
    configResolved(config) {
      mode = config.mode;
    },
    configureServer(server) {
      server.middlewares.use('/sandbox.html', (request, response, next) => {
        sandboxHtml({ mode }).then((html) => {
          response.setHeader('Content-Type', 'text/html; charset=utf-8');
          response.setHeader('Cache-Control', 'no-store');
          response.setHeaders(new Headers(isolationHeaders(request.url)));
          response.end(html);
        }, next);
      });
    },
    async generateBundle() {
      this.emitFile({
        type: 'asset',
        fileName: 'sandbox.html',
        source: await sandboxHtml({ mode }),
      });
    },
  };
}

export interface SandboxPageOptions {
  readonly mode?: string;
  /**
   * False leaves the Worker's global scope untouched. Only for testing what the frame's policy
   * blocks by itself.
   */
  readonly scrub?: boolean;
}

/** The page as one string. */
export async function sandboxHtml({
  mode = 'production',
  scrub = true,
}: SandboxPageOptions = {}): Promise<string> {
  const withoutScrub: Plugin = {
    name: 'lull:without-scrub',
    transform(_code, id) {
      if (id.endsWith('worker/sandbox/scrub-globals.ts')) return 'export const scrub = () => [];';
      if (id.endsWith('worker/sandbox/replace-dynamic-imports.ts'))
        return 'export const provideImportStandIn = () => {}, replaceDynamicImports = (code) => code;';
      return id.endsWith('worker/sandbox/in-memory-blobs.ts')
        ? 'export const heldFiles = {};'
        : undefined;
    },
  };
  const runtime = await classicScript(runtimeEntry, mode, scrub ? [] : [withoutScrub]);
  const frame = await classicScript(frameEntry, mode, [
    {
      name: 'lull:task-runtime',
      resolveId: (id) => (id === runtimeId ? `\0${runtimeId}` : undefined),
      load: (id) =>
        id === `\0${runtimeId}`
          ? `export const taskRuntime = ${JSON.stringify(runtime)};`
          : undefined,
    },
  ]);
  // Inside <script>, nothing may look like its end tag or like a comment that would hide it.
  const script = frame
    .replaceAll(/<(?=\/script|!--|script)/gi, String.raw`\x3c`)
    .replaceAll('\r', String.raw`\r`);
  const hash = createHash('sha256').update(script, 'utf8').digest('base64');
  const policy = [
    "default-src 'none'",
    `script-src 'sha256-${hash}' 'wasm-unsafe-eval' blob:`,
    'worker-src blob:',
    "connect-src 'none'",
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><meta http-equiv="Content-Security-Policy" content="${policy}"><title>Lull sandbox</title></head><body><script>${script}</script></body></html>\n`;
}

async function classicScript(entry: string, mode: string, plugins: Plugin[]): Promise<string> {
  const output = await build({
    configFile: false,
    root: fileURLToPath(new URL('../../../worker/', import.meta.url)),
    publicDir: false,
    logLevel: 'error',
    mode,
    plugins: [...plugins, recordPackages()],
    build: {
      write: false,
      target: 'es2022',
      minify: true,
      modulePreload: false,
      lib: { entry, formats: ['iife'], name: 'sandbox' },
      // A stack trace hands out the function and the receiver of a frame that is not strict.
      rollupOptions: { output: { strict: true } },
    },
  });
  const bundle = (Array.isArray(output) ? output : [output])[0];
  const chunk =
    bundle !== undefined && 'output' in bundle
      ? bundle.output.find((part) => part.type === 'chunk')
      : undefined;
  if (chunk === undefined || chunk.type !== 'chunk')
    throw new Error(`Bundling ${entry} produced no script.`);
  return chunk.code.trim();
}
