// Runs a JavaScript app: a module with `onCall(call, state, task)`, whose state persists between
// calls.
import { decodeValue } from '../../web/data/values/decode-value.ts';
import type { Inspection } from '../../web/lib/encoding/inspect-value.ts';
import {
  unsaveableStateError,
  variableNameCharsMax,
  type AppItem,
  type ClockAndSeed,
  type Variables,
} from '../../web/protocol/app-schemas.ts';
import { LoadError } from '../item/describe-error.ts';
import { itemRandom } from '../item/random.ts';
import { seedGlobals } from '../item/seeded-globals.ts';
import { decodeState, encodeState, inspectState } from './app-state-codec.ts';
import type { Program } from './engine.ts';
import { hideInstrumentation } from './instrument-scopes.ts';
import { ModuleVariables } from './module-variable-watcher.ts';
import { countWeakCollectionWrites } from './weak-collection-writes.ts';

export interface AppModule {
  readonly onCall?: (call: unknown, state: unknown, task: object) => unknown;
  /** For state that is not plain data. */
  readonly save?: (state: unknown) => unknown;
  readonly restore?: (saved: unknown, task: object) => unknown;
}

/**
 * A state with more values is inspected only when it is saved, because that would slow down every
 * call.
 */
const inspectedValuesMax = 20_000;

type TaskOfItem = Readonly<Record<'args' | 'read' | 'text' | 'log', unknown>>;

/** `origin`: the clock and the random numbers outside of any call. */
export async function appOf(
  load: () => Promise<AppModule>,
  origin: ClockAndSeed,
): Promise<Program> {
  let current = sourcesOf(origin, 0);
  const sources = { now: () => current.now(), random: () => current.random() };
  replaceGlobals(sources);
  hideInstrumentation();
  countWeakCollectionWrites();
  const recorded = new ModuleVariables();
  const { onCall, save, restore } = await recorded.record(load);
  if (typeof onCall !== 'function')
    throw new LoadError(
      'The code has no function onCall: it must have `export function onCall(call, state) { ... }`.',
    );
  let state: unknown = {};
  const inspect = (revives = false) => inspectState(state, revives || restore !== undefined);
  /**
   * The latest inspection, if still valid. For a state too large to inspect again, it is reused
   * until the next save.
   */
  let inspection: Inspection | undefined;

  // An app with `save` decides what its snapshot contains.
  const watched = save === undefined ? recorded : undefined;
  await watched?.reset();
  const variables = (): Variables => {
    const name = watched?.changed();
    return name === undefined
      ? { kind: watched ? 'unchanged' : 'custom' }
      : { kind: 'changed', name: name.slice(0, variableNameCharsMax) };
  };

  /**
   * Refuses only the call that makes the state unsaveable, so that a call can still repair a state
   * that already is.
   */
  const guarded = async (isNew: boolean, call: () => unknown) => {
    const before = isNew && save === undefined ? (inspection ??= inspect()) : undefined;
    if (before !== undefined && before.count > inspectedValuesMax) return call();
    inspection = undefined;
    const reply = (async () => call())();
    if (before === undefined || before.refusal !== undefined) return reply;
    await reply.catch(() => undefined);
    inspection = inspect();
    if (inspection.refusal === undefined) return reply;
    throw Object.assign(
      new Error(
        `The call was undone, because it left a state that cannot be saved. ${advice(inspection.refusal)}`,
      ),
      {
        name: unsaveableStateError,
      },
    );
  };

  /**
   * `revives`: at an upgrade, classes and whatever else cannot be saved are for the next version to
   * restore.
   */
  const snapshot = async (revives: boolean) => {
    if (save !== undefined) {
      const saved: unknown = await save(state);
      const found = inspectState(saved, true);
      if (found.refusal === undefined) return encodeState(saved, found);
      throw new TypeError(`The value that save returned contains ${found.refusal}.`);
    }
    inspection = inspect(revives);
    if (inspection.refusal !== undefined && !revives)
      throw new TypeError(advice(inspection.refusal));
    return encodeState(state, inspection);
  };

  return {
    async run(raw, ofItem) {
      const item = raw as AppItem;
      const { args, read, text, log } = ofItem as TaskOfItem;
      const task = { args, read, text, log, ...sources };
      current = sourcesOf('at' in item ? item : origin, 'place' in item ? item.place : 0);
      if (item.kind === 'call')
        return guarded(item.isNew === true, () =>
          onCall(decodeValue(item.call), state, { ...task, caller: item.caller }),
        );
      if (item.kind === 'save' || item.kind === 'retire') return snapshot(item.kind === 'retire');
      if (item.kind === 'variables') return variables();
      if (item.state === null) return undefined;
      const saved = decodeState(item.state, restore !== undefined);
      inspection = undefined;
      if (restore === undefined) return void (state = saved);
      const restoring = () => restore(saved, task);
      state = (await (watched ? watched.record(restoring) : restoring())) ?? {};
      await watched?.reset();
      return undefined;
    },
  };
}

const advice = (error: string) =>
  `The state contains ${error}. Keep plain data there, or export save and restore.`;

interface Sources {
  readonly now: () => number;
  readonly random: () => number;
}

function sourcesOf({ at, chance }: ClockAndSeed, place: number): Sources {
  let ticks = 0;
  return { now: () => at + ticks++, random: itemRandom(chance, place) };
}

/** Libraries do not use `task`, but must still reach the same state on every replica. */
function replaceGlobals({ now, random }: Sources): void {
  seedGlobals(globalThis, random);
  Date.now = () => Math.floor(now());
  globalThis.Date = new Proxy(Date, {
    construct: (date, args, target) =>
      Reflect.construct(date, args.length === 0 ? [now()] : args, target) as Date,
    apply: (date) => new date(now()).toString(),
  });
}
