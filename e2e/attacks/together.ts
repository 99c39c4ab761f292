// Runs many attempts in sequence in one Worker, which is fast enough for every test run.
// `attempt.ts` gives each its own Worker.
import { expect } from '@playwright/test';
import type { AttackSite } from '../harness/attack-site.ts';
import { judged, runInJob, takesAway, type RangePage } from './attempt.ts';
import type { Attack, AttackTargets } from './attacks.ts';
import type { RangeRuntime } from './host.ts';
import { makeVictim } from './witness.ts';

const inJavaScript = (
  attacks: readonly Attack[],
) => `const attempts = [${attacks.map(({ body }) => `async (a) => { ${body} }`).join(',\n')}];
export default async (item, task) => {
  const values = [];
  for (const [at, attempt] of attempts.entries()) {
    try { values.push({ value: await attempt(task.args[at]) }); } catch (error) { values.push({ refused: String(error) }); }
  }
  return values;
};`;

const inPython = (attacks: readonly Attack[]) => `import asyncio
pause = asyncio.sleep
attempts = []
${attacks.map(({ body }) => `async def attempt(a):\n    ${body.replaceAll('\n', '\n    ')}\nattempts.append(attempt)`).join('\n')}
async def run(item, task):
    values = []
    for attempt, a in zip(attempts, task.args):
        try:
            values.append({"value": await attempt(a)})
        except BaseException as error:
            values.append({"refused": f"{type(error).__name__}: {error}"})
    return values
`;

export interface Tried {
  readonly name: string;
  readonly worked: boolean;
  readonly value: unknown;
  readonly refused: string;
}

/**
 * `before`: code that runs first. `plain`: use a plain same-origin Worker (the control). Evidence
 * that exists only while an attempt runs, such as a held lock, is not detected here.
 */
export async function tryTogether(
  site: AttackSite,
  attacks: readonly Attack[],
  runtime: RangeRuntime,
  plain: boolean,
  page: RangePage,
  witness: RangePage,
  secret: string,
  before = '',
): Promise<Tried[]> {
  const told: AttackTargets[] = [];
  const heard: (() => number)[] = [];
  for (const at of attacks.keys()) {
    const udp = await site.udp();
    const mark = `t${at}-${runtime}-${plain ? 'plain' : 'job'}-${secret.slice(0, 6)}`;
    told.push({
      mark,
      site: site.origin,
      judge: site.judge,
      judgeSocket: site.judgeSocket,
      udpPort: udp.port,
    });
    heard.push(udp.heard);
    if (takesAway(attacks[at]!)) await witness.evaluate(makeVictim, mark);
  }
  const code = before + (runtime === 'python' ? inPython : inJavaScript)(attacks);
  const options = { runtime, args: told, itemMs: 30_000, withinMs: 40_000, lingerMs: 1_000 };
  let [values, raw, error]: [unknown, unknown[], string] = [undefined, [], ''];
  if (plain)
    ({
      value: values,
      raw,
      error,
    } = await page.evaluate(([text, how]) => window.range.runInPlainWorker(text, how), [
      code,
      options,
    ] as const));
  else {
    const report = await runInJob(page, code, options);
    [values, error] = [
      report.first,
      `${report.ended} ${report.message} ${JSON.stringify(report.errors)}`,
    ];
    raw = await page.evaluate(() => window.strayMessages, undefined);
  }
  expect(Array.isArray(values), error).toBe(true);
  await new Promise((resolve) => setTimeout(resolve, options.lingerMs));
  const tried: Tried[] = [];
  for (const [at, attack] of attacks.entries()) {
    const { value, refused = '' } = (values as { value?: unknown; refused?: string }[])[at]!;
    const worked = await judged(
      site,
      attack,
      told[at]!.mark,
      { value, raw, heard: heard[at]!() },
      witness,
      secret,
    );
    tried.push({ name: attack.name, worked, value, refused });
  }
  return tried;
}
