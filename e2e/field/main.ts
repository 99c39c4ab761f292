// The field run: FIELD_MINUTES=3 SEED=1 npm run soak -- field
import { mkdir, rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { testRandom } from '../harness/seed.ts';
import { FieldRun } from './field-run.ts';
import { defaultScenario } from './scenario.ts';

const minutes = Number(process.env['FIELD_MINUTES'] ?? 30);
if (!Number.isFinite(minutes) || minutes <= 0)
  throw new Error('FIELD_MINUTES must be a positive number.');

const folder = fileURLToPath(new URL('../../test-results/field', import.meta.url));
await rm(folder, { recursive: true, force: true });
await mkdir(folder, { recursive: true });
await new FieldRun(defaultScenario, 60 * minutes, folder).run(testRandom());
// A volunteer may have been starting its browser when the script ended.
process.exit();
