// Builds what the browser tests would otherwise build on first use, racing each other and starving
// the test beside them.
import { preparedProgram } from '../harness/compiled-programs.ts';
import { cachedDeno } from '../harness/deno.ts';
import { builtRelease, lastRelease } from '../harness/past-releases.ts';
import { wheelsFolder } from '../harness/python-wheels.ts';

// Each takes about one core.
await Promise.all([
  preparedProgram('sqlite3'),
  builtRelease(lastRelease),
  wheelsFolder(),
  cachedDeno(),
]);
