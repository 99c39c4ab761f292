// The inputs and measurements of the scaling benchmark, for both full kernels and the model of
// groups.
export const roundTripMs = 80;
/** What a data channel with a send window was measured to carry over a line of 10 Mbit/s. */
export const uplinkBytesPerMs = 1_060;
/** What one connection carries at that round trip if 0.5 % of the packets are lost. */
export const lossyLinkBytesPerMs = 250;

export interface ScalingScenario {
  /** Each offers one core. */
  readonly donors: number;
  readonly itemSeconds: number;
  /** How long the job would take if every donor computed all the time. */
  readonly idealSeconds: number;
  /** Whether a third of the donors crash during the job, each replaced by a newcomer. */
  readonly churn: boolean;
  readonly groupSize: number;
  readonly seed: string;
}

export interface ScalingMeasurement {
  /** From the submission until the submitter sees the job done. */
  readonly seconds: number;
  readonly runsPerItem: number;
  /** Until nine in ten donors have started an item; null if they never did. */
  readonly rampUpSeconds: number | null;
  readonly rootEvents: number;
}

export interface ScalingFigure extends ScalingScenario, ScalingMeasurement {
  readonly method: 'simulated' | 'modelled';
}

export const itemsOf = ({ donors, idealSeconds, itemSeconds }: ScalingScenario): number =>
  Math.ceil((donors * idealSeconds) / itemSeconds);
export const speedUpOf = (figure: ScalingScenario & ScalingMeasurement): number =>
  (itemsOf(figure) * figure.itemSeconds) / figure.seconds;
export const efficiencyOf = (figure: ScalingScenario & ScalingMeasurement): number =>
  speedUpOf(figure) / figure.donors;

/** A job that takes longer than this counts as hung. */
export const deadlineMsOf = ({ idealSeconds, itemSeconds }: ScalingScenario): number =>
  5_000 * (idealSeconds + itemSeconds) + 120_000;

/** `startsMs`: when each donor started its first item, in ascending order. */
export function rampUpSecondsOf(
  { donors }: ScalingScenario,
  startsMs: readonly number[],
  submittedAt: number,
): number | null {
  const at = startsMs[Math.ceil(0.9 * donors) - 1];
  return at === undefined ? null : (at - submittedAt) / 1_000;
}
