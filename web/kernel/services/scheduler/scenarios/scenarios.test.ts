// Each text file here scripts events, beside the decisions that must follow. After a change of
// rules, `npx vitest run scheduler/scenarios -u` rewrites the decisions, for review in the diff.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../testing/scheduling/run-scenario.ts';
import { SchedulerScript } from '../../../testing/scheduling/scenario-script.ts';

const names = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.txt'));

test.each(names)('the planners decide as %s says', async (name) => {
  const path = join(import.meta.dirname, name);
  await expect(runScenario(readFileSync(path, 'utf8'), SchedulerScript)).toMatchFileSnapshot(path);
});
