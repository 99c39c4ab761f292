// Measures whether the processor has a spare core. Systems do not tell a page their load, so a scout
// (a briefly busy thread) counts the time for which it is preempted.
import type { Machine } from '../../../platform/ports.ts';
import type { ProbeMeasurement } from '../../../protocol/sandbox/sandbox-types.ts';
import type { LoadSample } from './load-limits.ts';

/** On Linux a thread that has slept is served first for some 10 ms, and sometimes for 20. */
const scoutMsMin = 30;
/** With more cores a rival may preempt a scout less often, so the scout has to run longer. */
const thoroughScoutMs = (cores: number) => Math.min(60, Math.max(scoutMsMin, 10 * cores));
/** Interrupts and the page's timers take this much. */
const noiseRivals = 0.05;
/** The browser compiles an engine and its packages on threads of its own. */
const startUpRivals = 2;
/** A slow machine needs a core to transfer, verify and store this much. */
const bytesPerSecondOfCore = 4 * 1024 * 1024;
const transferRivalsMax = 2;
/** Workers' probes must have lost this much of a core together. Our page takes some too. */
const probedRivalsMin = 0.75;
/** Above this share of the cores, our own workers explain a critical pressure. */
const ownPressureShare = 0.85;

export interface OwnLoad {
  readonly computing: number;
  /** Those of them that load their code. */
  readonly starting: number;
  readonly bytesPerSecond: number;
  /** The sum of the workers' own probes since the last sample. */
  readonly probes: ProbeMeasurement;
}

export interface OccupancyMeasurement extends Pick<LoadSample, 'occupancy' | 'isOwn'> {
  /** How many threads, other than our workers, shared a core with the scout on average. */
  readonly rivals: number;
}

const rivalsOf = (probe: ProbeMeasurement | undefined): number =>
  probe === undefined ? 0 : probe.lostMs / Math.max(1, probe.ranMs - probe.lostMs);

/** Only a thorough measurement tells 'full' from 'free'. Without scouts, only the probes count. */
export async function measureOccupancy(
  machine: Machine,
  { computing, starting, bytesPerSecond, probes }: OwnLoad,
  isThorough: boolean,
): Promise<OccupancyMeasurement> {
  const { cores } = machine;
  const ownRivals =
    (starting > 0 ? startUpRivals : 0) +
    Math.min(transferRivalsMax, bytesPerSecond / bytesPerSecondOfCore);
  const ms = isThorough ? thoroughScoutMs(cores) : scoutMsMin;
  const scout = async (threads: number, occupancy: 'busy' | 'full') => {
    const scouts = Array.from({ length: threads }, async () => rivalsOf(await machine.scout?.(ms)));
    const mean = (await Promise.all(scouts)).reduce((sum, one) => sum + one) / threads;
    const rivals = Math.max(0, mean - Math.floor(computing / cores));
    const excess = rivals - toleratedRivals(machine, computing + threads);
    return excess > 0 ? { occupancy, isOwn: excess <= ownRivals, rivals } : undefined;
  };
  // If our workers fill every core, a scout meets one of them wherever it runs.
  const probedExcess = computing >= cores ? computing * rivalsOf(probes) - probedRivalsMin : 0;
  if (probedExcess > 0)
    return { occupancy: 'busy', isOwn: probedExcess <= ownRivals, rivals: rivalsOf(probes) };
  const contended =
    (await scout(1, 'busy')) ??
    (isThorough ? await scout(cores - computing > 1 ? 2 : 1, 'full') : undefined);
  return contended ?? { occupancy: 'free', isOwn: false, rivals: 0 };
}

/**
 * Some systems share the processor by program and not by thread (Linux: autogroups, control groups).
 * A program on all cores then weighs only `threads / cores` against each of ours. Others favour the
 * foreground window even more, but there the browser reports the pressure.
 */
function toleratedRivals(machine: Machine, threads: number): number {
  const { cores } = machine;
  const isPressed = machine.signals?.().pressure === 'critical';
  if (isPressed && (threads - 0.5) / cores < ownPressureShare) return noiseRivals;
  return Math.max(noiseRivals, Math.min(1, threads / cores) / 2);
}
