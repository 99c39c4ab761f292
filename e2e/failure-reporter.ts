// A reporter for both Playwright and Vitest that records failed tests for the summary of run-tests.mjs.
import { appendFileSync } from 'node:fs';
import type { TestCase as BrowserTest } from '@playwright/test/reporter';
import type { TestCase as UnitTest } from 'vitest/node';

function record(titles: readonly string[]): void {
  const file = process.env['FAILED_TESTS'];
  if (file !== undefined) appendFileSync(file, `        ${titles.join(' > ')}\n`);
}

export default class FailureReporter {
  /** Playwright; the path begins with the root suite and the project. */
  onTestEnd(test: BrowserTest): void {
    if (!test.ok()) record(test.titlePath().slice(2));
  }

  /** Vitest */
  onTestCaseResult(test: UnitTest): void {
    if (!test.ok()) record([test.module.relativeModuleId, test.fullName]);
  }
}
