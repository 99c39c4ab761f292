// Evaluates the constraints that block all work even while the tab is idle. Each has hysteresis, so
// that a flapping signal does not start and stop workers. Pure.
//
//   free --raised--> held --not raised any more--> clearing --clear time over--> free
//                      ^------- raised -------------+
//
// A constraint applies immediately, and is lifted after its clear time. If it returns soon after
// that, its clear time doubles, except that of pressure.
import {
  workerMiB,
  type Limits,
  type MachineSignals,
} from '../../../protocol/contracts/resources.ts';
import type { ReasonCode } from '../../../protocol/donors/idle-reasons.ts';
import { scheduleStatusAt } from './weekly-schedule.ts';

const batteryLow = 0.2;
const batteryCharged = 0.25;
const heapHigh = 0.9;
const heapLow = 0.8;
/**
 * How long the whole machine must be under pressure before it counts: the reports come once a
 * second, and late.
 */
export const pressureDelayMs = 3_000;

export const clearMsMin = 1_000;
const clearMsDefault = 30_000;
const clearMsMax = 600_000;
/** After this long without being raised, a constraint returns to the default clear time. */
const resetAfterMs = 60_000;

export interface ConstraintFacts {
  readonly nowMs: number;
  readonly localMs: number;
  readonly limits: Limits;
  readonly signals: MachineSignals;
  readonly today: { readonly uploadMiB: number; readonly downloadMiB: number };
  readonly storageFull: boolean;
  readonly coresOfMachine: number;
  /** In the last seconds, it has had parts or transferred much data. */
  readonly isWorking: boolean;
}

interface ConstraintState {
  /** null while it is raised. */
  readonly clearedAtMs: number | null;
  readonly clearMs: number;
}
export interface ConstraintStates {
  readonly by: Readonly<Partial<Record<ReasonCode, ConstraintState>>>;
  /** Since when another program has put the machine under pressure. */
  readonly pressedAtMs: number | null;
}
export const noConstraints: ConstraintStates = { by: {}, pressedAtMs: null };

export interface ActiveConstraint {
  readonly code: ReasonCode;
  /** How long until it is lifted; null if that depends on an event. */
  readonly leftMs: number | null;
}

export interface ConstraintEvaluation {
  readonly holds: ConstraintStates;
  /** Strongest first. */
  readonly held: readonly ActiveConstraint[];
  readonly againInMs: number | null;
}

/** Strongest first. */
const precedence = [
  'schedule',
  'on-battery',
  'battery-low',
  'metered',
  'upload-used',
  'download-used',
  'memory-limit',
  'memory-low',
  'storage-full',
  'pressure',
] as const satisfies readonly ReasonCode[];

export function evaluateConstraints(
  before: ConstraintStates,
  facts: ConstraintFacts,
): ConstraintEvaluation {
  const { nowMs, limits } = facts;
  const pressed = limits.whenBusy === 'yield' && isUnderPressure(before, facts);
  const pressedAtMs = pressed ? (before.pressedAtMs ?? nowMs) : null;
  const opening = scheduleStatusAt(limits.schedule, facts.localMs);
  const raised = raisedNow(before, facts, opening.open, pressedAtMs);
  const by: Partial<Record<ReasonCode, ConstraintState>> = {};
  const held: ActiveConstraint[] = [];
  const waits: number[] = [];
  for (const code of precedence) {
    const hold = nextState(before.by[code], raised.has(code), nowMs, backoffOf(code, limits));
    if (hold === undefined) continue;
    by[code] = hold;
    const leftMs = remainingMsOf(hold, nowMs);
    if (leftMs === 0) continue;
    const remainingMs =
      code === 'schedule' && hold.clearedAtMs === null ? opening.changesInMs : leftMs;
    held.push({ code, leftMs: remainingMs });
    if (leftMs !== null) waits.push(leftMs);
  }
  if (opening.changesInMs !== null) waits.push(opening.changesInMs);
  if (pressedAtMs !== null && !raised.has('pressure'))
    waits.push(pressedAtMs + pressureDelayMs - nowMs);
  return {
    holds: { by, pressedAtMs },
    held,
    againInMs: waits.length === 0 ? null : Math.max(1, Math.min(...waits)),
  };
}

function raisedNow(
  before: ConstraintStates,
  facts: ConstraintFacts,
  open: boolean,
  pressedAtMs: number | null,
): ReadonlySet<ReasonCode> {
  const { limits, signals, today } = facts;
  const { battery, heapShare } = signals;
  const was = (code: ReasonCode) => before.by[code]?.clearedAtMs === null;
  const raised = new Set<ReasonCode>();
  if (!open) raised.add('schedule');
  if (battery !== null && !battery.charging) {
    if (!limits.onBattery) raised.add('on-battery');
    if (battery.level < (was('battery-low') ? batteryCharged : batteryLow))
      raised.add('battery-low');
  }
  if (signals.metered === true && !limits.onMetered) raised.add('metered');
  if (today.uploadMiB >= limits.uploadMiBPerDay) raised.add('upload-used');
  if (today.downloadMiB >= limits.downloadMiBPerDay) raised.add('download-used');
  if (limits.memoryMiB < workerMiB) raised.add('memory-limit');
  if (heapShare !== null && heapShare > (was('memory-low') ? heapLow : heapHigh))
    raised.add('memory-low');
  if (facts.storageFull) raised.add('storage-full');
  if (pressedAtMs !== null && (was('pressure') || facts.nowMs - pressedAtMs >= pressureDelayMs))
    raised.add('pressure');
  return raised;
}

/** While Lull works, the pressure may be its own, so foreign-load-monitor.ts decides instead. */
function isUnderPressure(
  before: ConstraintStates,
  { signals, isWorking }: ConstraintFacts,
): boolean {
  const { pressure } = signals;
  if (before.by.pressure?.clearedAtMs === null)
    return pressure === 'critical' || pressure === 'serious';
  return pressure === 'critical' && !isWorking;
}

interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * Pressure comes in bursts, such as a submission from this machine. It need not back off, because
 * foreign-load-monitor.ts throttles workers within a second if it returns.
 */
function backoffOf(code: ReasonCode, { idleAfterSeconds }: Limits): Backoff {
  const quietMs = Math.max(clearMsMin, idleAfterSeconds * 1_000);
  const maxMs = code === 'pressure' ? pressureDelayMs : clearMsMax;
  return { firstMs: Math.min(quietMs, clearMsDefault, maxMs), maxMs };
}

function nextState(
  hold: ConstraintState | undefined,
  raised: boolean,
  nowMs: number,
  { firstMs, maxMs }: Backoff,
): ConstraintState | undefined {
  if (hold === undefined) return raised ? { clearedAtMs: null, clearMs: firstMs } : undefined;
  const { clearedAtMs, clearMs } = hold;
  if (raised) {
    const again = clearedAtMs !== null && nowMs - clearedAtMs >= clearMs;
    return { clearedAtMs: null, clearMs: again ? Math.min(maxMs, clearMs * 2) : clearMs };
  }
  if (clearedAtMs === null) return { clearedAtMs: nowMs, clearMs };
  return nowMs - clearedAtMs < clearMs + resetAfterMs ? hold : undefined;
}

/** null while the constraint is raised, 0 once it has been lifted. */
const remainingMsOf = ({ clearedAtMs, clearMs }: ConstraintState, nowMs: number) =>
  clearedAtMs === null ? null : Math.max(0, clearedAtMs + clearMs - nowMs);
