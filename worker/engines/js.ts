// JavaScript: an ES module whose default function is called for each item; of an app, `onCall` for each call.
import { LoadError } from '../item-errors.ts';
import { appOf, type AppModule } from './js-app.ts';
import type { Engine, Program } from './engine.ts';

export const js: Engine = {
  async open({ url, app, epochMs, seed }) {
    const load = () => import(/* @vite-ignore */ url) as Promise<{ default?: unknown; allowRandomAtLoad?: unknown } & AppModule>;
    if (app) return appOf(load, { at: epochMs, chance: seed });
    const module = await load();
    if (typeof module.default !== 'function')
      throw new LoadError('The code has no default function: it must have `export default (item, task) => ...`.');
    return { run: module.default as Program['run'], allowRandomAtLoad: module.allowRandomAtLoad === true };
  },
};
