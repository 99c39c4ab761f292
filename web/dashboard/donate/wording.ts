// What the Donate page says, from what the kernel publishes. Pure, so that every sentence has a test.
import type { Running } from '../../kernel/protocol/contracts/executor.ts';
import type { ResourceState } from '../../kernel/protocol/contracts/resources.ts';
import { coresBusy } from '../view/cores-busy.ts';
import { plural, ticking } from '../view/format.ts';

export interface Donating {
  readonly heading: string;
  readonly sentence: string;
  readonly tone: 'tide' | 'dusk' | 'mute';
  /** Share of the ring that is filled, and what stands in it. */
  /** What else holds work back, a sentence each. */
  readonly beside: readonly string[];
  readonly ring: { readonly share: number; readonly text: string; readonly below: string };
}

export const secondTabHeading = 'Lull is already open in another tab';

const cores = (n: number) => (n === 1 ? '1 core' : `${n} cores`);

/** @param ageMs how long ago `resources` was published */
export function donating(resources: ResourceState, running: readonly Running[], ageMs: number, waitingFor: string): Donating {
  // Where it computes beside its person nothing holds it back.
  const others = resources.anyway?.alone === true ? [] : resources.reasons.slice(1);
  const said = standing(resources, running, ageMs, waitingFor);
  const beside = others.map(({ sentence }) => sentence);
  return { ...said, beside };
}

function standing(resources: ResourceState, running: readonly Running[], ageMs: number, waitingFor: string): Omit<Donating, 'beside'> {
  const { state, limits, reason } = resources;
  const busy = coresBusy(running);
  const max = Math.min(limits.cores, resources.coresOfMachine);
  switch (state) {
    case 'stopped':
      return {
        heading: resources.finishing ? 'Lull is about to stop' : 'Lull sleeps',
        sentence: reason.sentence,
        tone: 'dusk',
        ring: {
          share: max === 0 ? 0 : busy / max,
          text: resources.finishing ? 'finishing' : 'asleep',
          below: busy > 0 ? `${plural(busy, 'part')} to go` : 'until this tab wakes up',
        },
      };
    case 'constrained': {
      const left = resources.resumesInMs === null ? null : Math.max(0, resources.resumesInMs - ageMs);
      return {
        heading: 'Lull waits',
        sentence: reason.sentence,
        tone: 'dusk',
        ring: { share: 0, text: 'waiting', below: left === null ? 'until that changes' : `goes on in ${ticking(left)}` },
      };
    }
    case 'off':
      return {
        heading: 'This tab is not donating',
        sentence: 'Its cores rest. Start whenever you like; stop whenever you like.',
        tone: 'mute',
        ring: { share: 0, text: 'resting', below: `${cores(max)} could help` },
      };
    case 'in use':
    case 'cooling': {
      if (resources.workersAllowed > 0) return beside(resources, busy, waitingFor);
      const left = resources.resumesInMs === null ? null : Math.max(0, resources.resumesInMs - ageMs);
      const wait = limits.idleAfterSeconds * 1000;
      const heading = 'Somebody is using this machine, so Lull waits';
      // The heading says it already where the reason is no more than that.
      const why = reason.sentence === `${heading}.` ? '' : reason.sentence;
      return {
        heading,
        sentence: [why, left === null ? '' : `It goes on ${ticking(wait)} after the last touch.`].filter((each) => each !== '').join(' '),
        tone: 'dusk',
        ring: {
          share: left === null || wait === 0 ? 0 : 1 - Math.min(1, left / wait),
          text: 'waiting',
          below: left === null ? 'until nobody touches it' : `goes on in ${ticking(left)}`,
        },
      };
    }
    case 'idle': {
      const always = limits.whenBusy === 'ignore';
      const computing = `${busy} of ${cores(resources.coresOfMachine)} ${busy === 1 ? 'is' : 'are'} computing`;
      const quiet = `idle ${ticking(resources.quietMs + ageMs)}`;
      const sentence =
        busy > 0
          ? always
            ? `${computing}, whether somebody uses it or not, as you allow.`
            : `${reason.code === '' ? 'Nobody is using it, so' : `${reason.sentence} Now`} ${computing}. Touch anything and ${busy === 1 ? 'it stops' : 'they stop'} within a blink.`
          : resources.workersAllowed === 0
            ? reason.sentence
            : `${reason.code === '' ? (always ? 'It is ready, whether somebody uses it or not.' : 'Nobody is using it, and it is ready.') : reason.sentence} ${waitingFor || 'There is no work for it just now.'}`;
      return {
        heading: 'This tab is giving its lull',
        sentence,
        tone: 'tide',
        ring: {
          share: max === 0 ? 0 : busy / max,
          text: busy > 0 ? cores(busy) : 'ready',
          below: busy > 0 ? `computing · ${quiet}` : quiet,
        },
      };
    }
  }
}

/** Not by whoever sits there, but by what else runs. */
const isBusy = ({ reason: { code } }: ResourceState) => code === 'pressure' || code === 'yielding' || code === 'slow-page';

/** The person is there, and said that it may go on. */
function beside(resources: ResourceState, busy: number, waitingFor: string): Omit<Donating, 'beside'> {
  const { anyway, coresOfMachine, workersAllowed } = resources;
  const whose = anyway?.alone === true ? 'for your own job, and for nobody else' : 'as you allow';
  return {
    heading: isBusy(resources) ? 'Lull computes although this machine is busy' : 'Lull computes while you use this machine',
    sentence:
      busy > 0
        ? `${busy} of ${cores(coresOfMachine)} ${busy === 1 ? 'is' : 'are'} computing, ${whose}.`
        : `It may use ${cores(workersAllowed)} now, ${whose}. ${waitingFor || 'There is no work for it just now.'}`,
    tone: 'tide',
    ring: { share: busy / workersAllowed, text: busy > 0 ? cores(busy) : 'ready', below: busy > 0 ? 'computing' : 'while you are here' },
  };
}
