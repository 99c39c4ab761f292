// `npm run bench -- scaling`: measures the speed-up of one job with many donors.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import { simulateScaling } from './full-simulation.ts';
import { modelScaling } from './group-model.ts';
import { plot } from './plot.ts';
import { efficiencyOf, speedUpOf, type ScalingFigure } from './scenario.ts';

const usage = `Measures how much faster one job finishes with many donors, in virtual time.

  --donors N   donors of one core each (default 100)
  --item S     seconds per item (default 30)
  --ideal S    seconds that the job would take without any overhead (default 600)
  --churn      a third of the donors crash and are replaced during the job
  --seed S     (default 1)
  --model      uses the model of groups instead of full kernels
  --record     saves the figure in docs/scaling.jsonl and redraws the plot
  --plot       only redraws docs/images/scaling.svg from the saved figures`;

const figuresFile = new URL('../../../docs/scaling.jsonl', import.meta.url);
const plotFile = new URL('../../../docs/images/scaling.svg', import.meta.url);
const print = (line: string) => void process.stdout.write(`${line}\n`);
const keyOf = ({ method, donors, itemSeconds, idealSeconds, churn }: ScalingFigure) =>
  [method, donors, itemSeconds, idealSeconds, churn].join();
const readFigures = () =>
  (readFileSync(figuresFile, 'utf8').match(/.+/g) ?? []).map(
    (line) => JSON.parse(line) as ScalingFigure,
  );

function parseOptions() {
  const flag = { type: 'boolean', default: false } as const;
  try {
    const { values } = parseArgs({
      options: {
        donors: { type: 'string', default: '100' },
        item: { type: 'string', default: '30' },
        ideal: { type: 'string', default: '600' },
        seed: { type: 'string', default: '1' },
        churn: flag,
        model: flag,
        record: flag,
        plot: flag,
        help: flag,
      },
    });
    for (const name of ['donors', 'item', 'ideal'] as const)
      if (!(Number(values[name]) > 0 && Number.isFinite(Number(values[name]))))
        throw new Error(`--${name} must be a positive number.`);
    if (!Number.isInteger(Number(values.donors))) throw new Error('--donors must be an integer.');
    if (values.model && values.churn)
      throw new Error('The model has no faults. Use --churn without --model.');
    return values;
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${usage}\n`);
    process.exit(2);
  }
}

const options = parseOptions();
if (options.help) print(usage);
else if (!options.plot) {
  const { churn, seed } = options;
  const [donors, itemSeconds, idealSeconds] = [
    Number(options.donors),
    Number(options.item),
    Number(options.ideal),
  ];
  const scenario = { donors, itemSeconds, idealSeconds, churn, groupSize: groupPeersMax, seed };
  const measured = await (options.model
    ? modelScaling(scenario)
    : simulateScaling(scenario, print));
  const figure: ScalingFigure = {
    method: options.model ? 'modelled' : 'simulated',
    ...scenario,
    ...measured,
  };
  const rampUp =
    figure.rampUpSeconds === null ? 'never' : `after ${figure.rampUpSeconds.toFixed(1)} s`;
  print(
    `${donors} donors${churn ? ', a third replaced' : ''}, items of ${itemSeconds} s, ${figure.method}: ${figure.seconds.toFixed(1)} s, ` +
      `speed-up ${speedUpOf(figure).toFixed(1)}, efficiency ${efficiencyOf(figure).toFixed(3)}, ${figure.runsPerItem.toFixed(3)} runs per item, ` +
      `nine in ten at work ${rampUp}, ${figure.rootEvents} root events`,
  );
  if (options.record) {
    const figures = [...readFigures().filter((other) => keyOf(other) !== keyOf(figure)), figure];
    writeFileSync(figuresFile, figures.map((each) => `${JSON.stringify(each)}\n`).join(''));
  }
}
if (options.plot || options.record) writeFileSync(plotFile, plot(readFigures()));
