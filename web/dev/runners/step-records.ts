// What test runners tell summary.mjs while a step runs: a line of JSON for each record.
import { appendFileSync } from 'node:fs';
import type { WorkerRecord } from './cpu-meter.mjs';
import type { TestRecord } from './summary.mjs';

export function record(entry: TestRecord | WorkerRecord): void {
  const file = process.env['TEST_RECORDS'];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(entry)}\n`);
}
