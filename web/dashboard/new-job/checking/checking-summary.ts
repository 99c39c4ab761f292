// Describes the cost and the guarantee of each checking method.
import { auditSampleSize } from '../../../protocol/verification/audit-sample.ts';
import { wrongMaxDefault } from '../../../protocol/limits.ts';
import { quorumOf, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { count, duration } from '../../../data/text/format.ts';
import { adaptiveCost, intervalsCost, type CheckingForecast } from './checking-cost.ts';

const exampleItemMs = 120_000;
const collusionWarning = 'Colluding donors can get wrong results accepted.';

export function describeChecking(
  redundancy: JobManifest['redundancy'],
  forecast: CheckingForecast,
  wrongMax = wrongMaxDefault,
  trustsOwnMachine = false,
): string {
  if (redundancy === 'audited') return describeAudit(forecast, wrongMax);
  const { donors } = forecast;
  const needed = quorumOf({ redundancy });
  if (donors < needed) {
    const online = `${donors === 0 ? 'none is' : donors === 1 ? 'only one is' : `only ${donors} are`} online`;
    return trustsOwnMachine
      ? `Your own machine computes an item once. Otherwise two donors compute it, and ${online}: the job then waits, unless you turn this off.`
      : `This method needs at least ${needed} donors, and ${online}. The job waits for them.`;
  }
  if (redundancy === 'intervals') return describeIntervals(forecast);
  if (redundancy === 'adaptive')
    return `${describeDonorRecords(forecast)} ${describeAdaptive(forecast)} ${collusionWarning}`;
  return `Each item is computed ${times(needed)}. A wrong result takes ${needed} colluding donors.`;
}

/** From this many items on, an audit is cheaper than pairs of donors. */
const auditItemsMin = 2_000;

export const recommendsAudit = (items: number): boolean => items >= auditItemsMin;

export const percentOf = (share: number): string => `${Number((100 * share).toPrecision(3))} %`;

function describeAudit({ items, itemMs }: CheckingForecast, wrongMax: number): string {
  const sample = auditSampleSize(0, wrongMax);
  const time =
    itemMs === undefined
      ? ''
      : `, about ${duration(Math.min(sample, items || sample) * itemMs)} on one core`;
  const requirement = 'Results arrive after that, and this tab must be computing.';
  if (items > 0 && items <= sample)
    return `Your own machine recomputes all of them${time}, so donors save you nothing on a job this small. ${requirement}`;
  const price =
    items === 0 ? '' : ` Each item is computed ${times(1 + sample / items, 2)} on average.`;
  return (
    `Your own machine recomputes ${count(sample)} random items${time}.${price} ` +
    `A job with ${percentOf(wrongMax)} wrong results passes less than 1 time in 20, however many donors lie. ${requirement}`
  );
}

const times = (computations: number, digits = 1): string => {
  const shown = Number(computations.toFixed(digits));
  return shown === 2 ? 'twice' : `${shown} times`;
};

const describeDonorRecords = ({ donors, known }: CheckingForecast): string =>
  known === 0
    ? `The ${donors} donors here are new to you, which costs more.`
    : `${known} of the ${donors} donors here ${known === 1 ? 'has' : 'have'} a good record with you.`;

function describeAdaptive(forecast: CheckingForecast): string {
  if (forecast.items === 0)
    return 'Each item is computed 1.1 to 2 times; run a trial for a better estimate.';
  const { computations, wrong } = adaptiveCost(forecast);
  if (wrong === 0) return 'Each item is computed twice.';
  const each = forecast.itemMs === undefined ? 'If items take a second or more, each' : 'Each item';
  const oneIn = count(Number((1 / wrong).toPrecision(2)));
  return `${each} is computed about ${times(computations)}. If one donor in five lied cleverly, about 1 result in ${oneIn} would be wrong.`;
}

function describeIntervals({ itemMs = exampleItemMs }: CheckingForecast): string {
  const { intervals, computations } = intervalsCost(itemMs);
  if (intervals <= 2)
    return 'These items are too short for intervals to save much: each is computed about twice.';
  return (
    `An item of ${duration(itemMs)} is computed about ${times(computations, 2)}: another donor repeats its end and one of its ${intervals} intervals. ` +
    `This detects a machine that keeps making errors. A single fault, or a careful lie, is found only 1 time in ${intervals}.`
  );
}
