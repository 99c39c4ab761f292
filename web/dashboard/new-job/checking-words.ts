// Describes the cost and the guarantee of each checking method.
import { auditSampleSize } from '../../kernel/lib/audit-sample.ts';
import { wrongMaxDefault } from '../../kernel/limits.ts';
import { quorumOf, type JobManifest } from '../../kernel/protocol/job-manifest.ts';
import { count, duration } from '../view/format.ts';
import { adaptivePrice, intervalsPrice, type Forecast } from './checking-price.ts';

const exampleItemMs = 120_000;
const league = 'Colluding donors can get wrong results accepted.';

export function checkingWords(redundancy: JobManifest['redundancy'], forecast: Forecast, wrongMax = wrongMaxDefault): string {
  if (redundancy === 'audited') return auditWords(forecast, wrongMax);
  const { people } = forecast;
  const needed = quorumOf({ redundancy });
  if (people < needed)
    return `This method needs at least ${needed} donors, and ${people === 0 ? 'none is' : people === 1 ? 'only one is' : `only ${people} are`} online. The job waits for them.`;
  if (redundancy === 'intervals') return intervalsWords(forecast);
  if (redundancy === 'adaptive') return `${recordWords(forecast)} ${adaptiveWords(forecast)} ${league}`;
  return `Each item is computed ${times(needed)}. A wrong result takes ${needed} colluding donors.`;
}

/** From this many items on, an audit is cheaper than pairs of donors. */
const auditItemsMin = 2_000;

export const recommendsAudit = (items: number): boolean => items >= auditItemsMin;

export const percentOf = (share: number): string => `${Number((100 * share).toPrecision(3))} %`;

function auditWords({ items, itemMs }: Forecast, wrongMax: number): string {
  const sample = auditSampleSize(0, wrongMax);
  const time = itemMs === undefined ? '' : `, about ${duration(Math.min(sample, items || sample) * itemMs)} on one core`;
  const needs = 'Results arrive after that, and this tab must be computing.';
  if (items > 0 && items <= sample)
    return `Your own machine recomputes all of them${time}, so donors save you nothing on a job this small. ${needs}`;
  const price = items === 0 ? '' : ` Each item is computed ${times(1 + sample / items, 2)} on average.`;
  return (
    `Your own machine recomputes ${count(sample)} random items${time}.${price} ` +
    `A job with ${percentOf(wrongMax)} wrong results passes less than 1 time in 20, however many donors lie. ${needs}`
  );
}

const times = (computations: number, digits = 1): string => {
  const shown = Number(computations.toFixed(digits));
  return shown === 2 ? 'twice' : `${shown} times`;
};

const recordWords = ({ people, known }: Forecast): string =>
  known === 0
    ? `The ${people} donors here are new to you, which costs more.`
    : `${known} of the ${people} donors here ${known === 1 ? 'has' : 'have'} a good record with you.`;

function adaptiveWords(forecast: Forecast): string {
  if (forecast.items === 0) return 'Each item is computed 1.1 to 2 times; run a trial for a better estimate.';
  const { computations, wrong } = adaptivePrice(forecast);
  if (wrong === 0) return 'Each item is computed twice.';
  const each = forecast.itemMs === undefined ? 'If items take a second or more, each' : 'Each item';
  const oneIn = count(Number((1 / wrong).toPrecision(2)));
  return `${each} is computed about ${times(computations)}. If one donor in five lied cleverly, about 1 result in ${oneIn} would be wrong.`;
}

function intervalsWords({ itemMs = exampleItemMs }: Forecast): string {
  const { intervals, computations } = intervalsPrice(itemMs);
  if (intervals <= 2) return 'These items are too short for intervals to save much: each is computed about twice.';
  return (
    `An item of ${duration(itemMs)} is computed about ${times(computations, 2)}: another donor repeats its end and one of its ${intervals} intervals. ` +
    `This detects a machine that keeps making errors. A single fault, or a careful lie, is found only 1 time in ${intervals}.`
  );
}
