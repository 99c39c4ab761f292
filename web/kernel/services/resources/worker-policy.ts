// Whether workers may run now, how many, and why not more. Pure: the service keeps the facts and
// carries out the decision.
//
//   off ---consent---> in use --1 s quiet--> cooling --quiet time over--> idle
//                        ^----------------------+--------- input ----------+
//   any of these three <--> constrained (blocking-constraints.ts);   stopped: finishing, or frozen by the browser
//
// A single input stops everything, and work restarts only after the full quiet time, so that a
// brief pause does not start workers. Two starts are at least one quiet time apart, whatever the
// signals do.
//
// A forced job is consent for that job alone: it gets workers even in the state `off`.
import {
  type MachineSignals,
  type Reason,
  type ResourceState,
} from '../../../protocol/contracts/resources.ts';
import type { JobId } from '../../../lib/ids.ts';
import {
  localReasonMessage,
  isOverridableReason,
  type ReasonCode,
} from '../../../protocol/donors/idle-reasons.ts';
import { usableCores } from '../../../protocol/contracts/usable-cores.ts';
import {
  evaluateConstraints,
  noConstraints,
  type ConstraintFacts,
  type ActiveConstraint,
  type ConstraintStates,
} from './blocking-constraints.ts';
import type { ForeignLoad } from './foreign-load-monitor.ts';

/** How long after the last input the user counts as present. */
export const inUseMs = 1_000;
/**
 * A tab that has just been hidden waits this long. Otherwise flipping through tabs would start and
 * stop workers.
 */
const hiddenQuietMs = 1_000;
/** How often the countdown is published while the tab is cooling. */
const countdownEveryMs = 1_000;

/** Timers cannot run for longer than some weeks. */
const pauseRecheckMsMax = 3_600_000;

/** These say when to donate, so they do not hold back the forced job of a user who does not. */
const donationOnly: ReadonlySet<ReasonCode> = new Set([
  'schedule',
  'on-battery',
  'metered',
  'pressure',
]);

export interface ResourceFacts extends ConstraintFacts {
  readonly consent: boolean | null;
  /** Another tab of this profile is the leader tab. */
  readonly secondTab: boolean;
  readonly finishing: boolean;
  /** The time left of a pause that the user requested; 0 if there is none. */
  readonly pausedMs: number;
  /** One of the user's own jobs, which runs even while they use the machine, or do not donate. */
  readonly forcedJob: JobId | null;
  readonly visible: boolean;
  /**
   * How long ago the last input or change of visibility was, or the opening of the tab if there was
   * none.
   */
  readonly quietMs: number;
  /**
   * The kind of the last event. null if the tab is untouched since it was opened: a returning donor
   * starts immediately, and the first input stops it.
   */
  readonly touch: 'input' | 'view' | null;
  readonly load: ForeignLoad;
}

/** What one decision passes on to the next. */
export interface PolicyMemory {
  readonly holds: ConstraintStates;
  /** When work last started; null if it never did. */
  readonly startedAtMs: number | null;
  readonly started: boolean;
  /**
   * Work does not restart before this time. The first start after an explicit choice does not set
   * it, because the user may leave immediately.
   */
  readonly notBeforeMs: number;
}
export const initialPolicyMemory: PolicyMemory = {
  holds: noConstraints,
  startedAtMs: null,
  started: false,
  notBeforeMs: -Infinity,
};

export interface ResourceDecision {
  readonly memory: PolicyMemory;
  readonly state: ResourceState;
  /** When to decide again if nothing happens; null if only an event can change it. */
  readonly againInMs: number | null;
}

export const noMachineSignals: MachineSignals = {
  battery: null,
  pressure: null,
  metered: null,
  person: null,
  heapShare: null,
  frozen: false,
};

export function decideWorkers(before: PolicyMemory, facts: ResourceFacts): ResourceDecision {
  const { consent, secondTab, limits, coresOfMachine, quietMs } = facts;
  const common = {
    consent,
    quietMs,
    limits,
    coresOfMachine,
    donating: consent === true && !secondTab,
    finishing: false,
    anyway: facts.forcedJob === null ? null : { job: facts.forcedJob, alone: false },
    today: facts.today,
    takenByOthers: facts.load.taken,
    signals: facts.signals,
  };
  const state = (
    name: ResourceState['state'],
    workersAllowed: number,
    codes: readonly ReasonCode[],
    resumesInMs: number | null,
  ): ResourceState => {
    const reasons = codes.map((code): Reason => ({ code, sentence: localReasonMessage(code) }));
    return {
      ...common,
      state: name,
      workersAllowed,
      reasons,
      reason: reasons[0] ?? { code: '', sentence: idleMessage(facts) },
      resumesInMs,
    };
  };
  if (!common.donating) {
    const off = offReason(consent, secondTab);
    if (facts.forcedJob === null || secondTab)
      return { memory: initialPolicyMemory, state: state('off', 0, [off], null), againInMs: null };
    const { holds, held, againInMs } = evaluateConstraints(before.holds, facts);
    const blockers = held.map(({ code }) => code).filter((code) => !donationOnly.has(code));
    if (facts.signals.frozen) blockers.unshift('frozen');
    const workers = blockers.length === 0 ? usableCores(limits, coresOfMachine) : 0;
    return {
      memory: { ...initialPolicyMemory, holds },
      state: {
        ...state('off', workers, [off, ...blockers], null),
        anyway: { job: facts.forcedJob, alone: true },
      },
      againInMs,
    };
  }
  if (facts.signals.frozen)
    return {
      memory: { ...before, started: false },
      state: state('stopped', 0, ['frozen'], null),
      againInMs: null,
    };

  const { pausedMs } = facts;
  if (pausedMs > 0) {
    const memory = { ...before, started: false };
    return {
      memory,
      state: state('constrained', 0, ['paused'], pausedMs),
      againInMs: Math.min(pausedMs, pauseRecheckMsMax),
    };
  }
  const { holds, held, againInMs } = evaluateConstraints(before.holds, facts);
  const presence = presenceOf(before, facts);
  const workersFor = (cores: number) =>
    Math.min(facts.load.hard, usableCores({ ...limits, cores }, coresOfMachine));
  const codes: ReasonCode[] = [
    ...held.map(({ code }) => code),
    ...(presence.code === null ? [] : [presence.code]),
  ];
  const nextCheckMs = soonest(againInMs, presence.againInMs);
  let decided: ResourceState;
  let started = false;
  if (held.length > 0) {
    const left = [...held.map((one: ActiveConstraint) => one.leftMs), presence.resumesInMs];
    decided = state(
      'constrained',
      0,
      codes,
      left.includes(null) ? null : Math.max(...left.map(Number)),
    );
  } else if (presence.code !== null) {
    const workers = workersFor(limits.coresInUse);
    decided = state(
      presence.code === 'cooling' ? 'cooling' : 'in use',
      workers,
      codes,
      presence.resumesInMs,
    );
  } else {
    const workers = workersFor(limits.cores);
    const { soft, hard, isPageSlow } = facts.load;
    if (hard < usableCores(limits, coresOfMachine)) codes.push('yielding');
    else if (isPageSlow) codes.push('slow-page');
    started = true;
    decided = state(workers === 0 ? 'constrained' : 'idle', workers, codes, 0);
    if (soft < workers && facts.forcedJob === null) decided = { ...decided, softLimit: soft };
  }
  decided = withForcedJob(decided);
  const starts = started && !before.started;
  const memory = {
    holds,
    started,
    startedAtMs: starts ? facts.nowMs : before.startedAtMs,
    notBeforeMs:
      starts && before.startedAtMs !== null
        ? facts.nowMs + limits.idleAfterSeconds * 1_000
        : before.notBeforeMs,
  };
  if (!facts.finishing) return { memory, state: decided, againInMs: nextCheckMs };
  const reasons: Reason[] = [
    { code: 'finishing', sentence: localReasonMessage('finishing') },
    ...decided.reasons,
  ];
  return {
    memory,
    state: {
      ...decided,
      state: 'stopped',
      finishing: true,
      reasons,
      reason: reasons[0]!,
      resumesInMs: null,
    },
    againInMs: nextCheckMs,
  };
}

/**
 * A forced job overrides the reasons that only spare the user, but not the limits that they chose.
 * Other jobs wait.
 */
function withForcedJob(state: ResourceState): ResourceState {
  const { anyway, reasons } = state;
  const workers = usableCores(state.limits, state.coresOfMachine);
  if (
    anyway === null ||
    workers <= state.workersAllowed ||
    !reasons.every(({ code }) => isOverridableReason(code))
  )
    return state;
  return { ...state, state: 'in use', workersAllowed: workers, anyway: { ...anyway, alone: true } };
}

interface UserPresence {
  /** null if the user is away. */
  readonly code: ReasonCode | null;
  /** null if it cannot be known. */
  readonly resumesInMs: number | null;
  readonly againInMs: number | null;
}

function presenceOf(before: PolicyMemory, facts: ResourceFacts): UserPresence {
  const { limits, quietMs, nowMs } = facts;
  if (limits.whenBusy === 'ignore') return { code: null, resumesInMs: 0, againInMs: null };
  const quietLeftMs = Math.max(0, quietNeededMs(facts) - quietMs);
  // Work that is already running need not wait for `notBeforeMs`.
  const apartMs = before.started ? 0 : Math.max(0, before.notBeforeMs - nowMs);
  const resumesInMs = Math.max(quietLeftMs, apartMs);
  if (quietLeftMs > 0 && quietMs < inUseMs) {
    const code = facts.touch === 'view' && facts.visible ? 'shown' : 'in-use';
    return { code, resumesInMs, againInMs: Math.min(inUseMs - quietMs, quietLeftMs) };
  }
  if (facts.signals.person === 'active')
    return { code: 'in-use-elsewhere', resumesInMs: null, againInMs: null };
  if (resumesInMs === 0) return { code: null, resumesInMs: 0, againInMs: null };
  // Rechecks on whole seconds, so that a countdown shows each number once.
  const toNextSecond =
    resumesInMs - (Math.ceil(resumesInMs / countdownEveryMs) - 1) * countdownEveryMs;
  return { code: 'cooling', resumesInMs, againInMs: toNextSecond };
}

function quietNeededMs({ touch, visible, limits }: ResourceFacts): number {
  if (touch === null) return 0;
  const chosen = limits.idleAfterSeconds * 1_000;
  return visible ? chosen : Math.min(chosen, hiddenQuietMs);
}

function offReason(consent: boolean | null, secondTab: boolean): ReasonCode {
  if (secondTab) return 'other-tab';
  return consent === null ? 'not-asked' : 'not-donating';
}

function idleMessage({ limits, coresOfMachine }: ResourceFacts): string {
  const cores = usableCores(limits, coresOfMachine);
  const allowance = `Lull may use ${cores} of ${coresOfMachine} ${coresOfMachine === 1 ? 'core' : 'cores'}`;
  return limits.whenBusy === 'ignore'
    ? `${allowance}, even while this machine is in use.`
    : `Nobody is using this tab, so ${allowance}.`;
}

const soonest = (a: number | null, b: number | null) =>
  a === null ? b : b === null ? a : Math.min(a, b);
