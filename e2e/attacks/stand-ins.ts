// The shims that the command line bundles with a job (web/terminal/bundler/shims), as code to
// prepend to an attempt.
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { moduleUrl } from '../../web/terminal/bundler/asset-collector.ts';
import type { Attack } from './attacks.ts';

const folder = fileURLToPath(new URL('../../web/terminal/bundler/shims/', import.meta.url));

/**
 * Bundles every file of the folder, so that new shims are attacked too. Exposes `registerScript` in
 * `standIns`.
 */
export async function standInsCode(): Promise<string> {
  const entry = readdirSync(folder).map(
    (name) => `export * from ${JSON.stringify(folder + name)};`,
  );
  const bundle = await rolldown({
    input: 'entry',
    transform: { define: { 'import.meta.url': JSON.stringify(moduleUrl) } },
    plugins: [
      {
        name: 'entry',
        resolveId: (id) => (id === 'entry' ? id : null),
        load: (id) => (id === 'entry' ? entry.join('\n') : null),
      },
    ],
  });
  const { output } = await bundle.generate({ format: 'iife', name: 'standIns' });
  return `${output[0].code}\n`;
}

/** The same attempt as the script of a shimmed Worker, which builds its own global scope. */
export const inWorkerStandIn = (attack: Attack): Attack => ({
  ...attack,
  body: `return await new Promise((done, fail) => {
    standIns.registerScript('attempt.js', (scope) => void (async (self, globalThis) => { ${attack.body} })(scope, scope).then(done, fail));
    new Worker('attempt.js');
  })`,
});
