// An app in JavaScript: a module with `onCall(call, state, task)`, whose state is there again at the next call.
import { decodeValue } from '../../web/kernel/lib/value-codec.ts';
import type { AppItem, Moment } from '../../web/kernel/protocol/app.ts';
import { LoadError } from '../item-errors.ts';
import { itemRandom } from '../item-random.ts';
import type { Program } from './engine.ts';

export interface AppModule {
  readonly onCall?: (call: unknown, state: unknown, task: object) => unknown;
  /** For state that is no plain data. */
  readonly save?: (state: unknown) => unknown;
  readonly restore?: (saved: unknown, task: object) => unknown;
}

type TaskOfItem = Readonly<Record<'args' | 'read' | 'text' | 'log', unknown>>;

/** `origin`: the clock and the random numbers outside of any call. */
export async function appOf(load: () => Promise<AppModule>, origin: Moment): Promise<Program> {
  let current = sourcesOf(origin, 0);
  const sources = { now: () => current.now(), random: () => current.random() };
  replaceGlobals(sources);
  const { onCall, save, restore } = await load();
  if (typeof onCall !== 'function')
    throw new LoadError('The code has no function onCall: it must have `export function onCall(call, state) { ... }`.');
  let state: unknown = {};
  return {
    async run(given, ofItem) {
      const item = given as AppItem;
      const { args, read, text, log } = ofItem as TaskOfItem;
      const task = { args, read, text, log, ...sources };
      current = sourcesOf('at' in item ? item : origin, 'place' in item ? item.place : 0);
      if (item.kind === 'call') return onCall(decodeValue(item.call), state, { ...task, caller: item.caller });
      if (item.kind === 'save' || item.kind === 'retire') return save === undefined ? state : save(state);
      if (item.state === null) return undefined;
      const saved = decodeValue(item.state);
      state = restore === undefined ? saved : ((await restore(saved, task)) ?? {});
      return undefined;
    },
  };
}

interface Sources {
  readonly now: () => number;
  readonly random: () => number;
}

function sourcesOf({ at, chance }: Moment, place: number): Sources {
  let ticks = 0;
  return { now: () => at + ticks++, random: itemRandom(chance, place) };
}

/** Libraries know nothing of `task`, and must still come to the same state on every member. */
function replaceGlobals({ now, random }: Sources): void {
  Math.random = random;
  Date.now = () => Math.floor(now());
  globalThis.Date = new Proxy(Date, {
    construct: (date, given, target) => Reflect.construct(date, given.length === 0 ? [now()] : given, target) as Date,
    apply: (date) => new date(now()).toString(),
  });
}
