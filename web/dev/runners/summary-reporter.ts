// A reporter for both Playwright and Vitest that records each test's duration and failure for
// summary.mjs.
import { appendFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import type { TestCase as BrowserTest, TestResult } from '@playwright/test/reporter';
import type { TestCase as UnitTest } from 'vitest/node';
import type { TestRecord } from './summary.mjs';

function record(entry: TestRecord): void {
  const file = process.env['TEST_RECORDS'];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(entry)}\n`);
}

function causeOf(message = ''): string {
  const text = stripVTControlCharacters(message).replaceAll(/\s+/g, ' ');
  // A Python traceback names its cause last.
  return text.length > 600 ? `${text.slice(0, 250)} … ${text.slice(-350)}` : text;
}

export default class SummaryReporter {
  /** Playwright; the path begins with the root suite and the project. */
  onTestEnd(test: BrowserTest, { duration, error }: TestResult): void {
    record({
      title: test.titlePath().slice(2).join(' > '),
      ms: duration,
      ...(!test.ok() && { failure: causeOf(error?.message) }),
    });
  }

  /** Vitest */
  onTestCaseResult(test: UnitTest): void {
    record({
      title: `${test.module.relativeModuleId} > ${test.fullName}`,
      ms: Math.round(test.diagnostic()?.duration ?? 0),
      ...(!test.ok() && { failure: causeOf(test.result().errors?.[0]?.message) }),
    });
  }
}
